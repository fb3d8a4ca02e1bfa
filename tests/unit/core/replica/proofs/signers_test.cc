// The leader has the chain name the keys that sign heads, and acceptors check what it says.

#include "base/common/signers.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

SignerKey KeyNumber(std::uint8_t number) {
  SignerKey key;
  key.bytes.fill(number);
  return key;
}

/// What the block at the slot says of signers.
SignerList SaidAt(OneNode& node, Slot slot) {
  const BlockPtr block = node->acceptor().log().At(slot);
  return block != nullptr && IsIdentifyRequest(block->requests.front())
             ? DecodeSigners(block->requests.front().value).value()
             : SignerList{};
}

class SignersTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const NodeId id : {2U, 3U}) {
      node_.Peer(id).signer_key = KeyNumber(static_cast<std::uint8_t>(10 * id));
    }
  }

  OneNode node_{{.key = KeyNumber(10)}};
};

TEST_F(SignersTest, TheFirstListNamesAllMembers) {
  node_.Peer(3).signer_key = {};
  const Ballot ballot = node_.Lead();
  node_.Pass(100'000);
  EXPECT_EQ(node_.Tip(), 1U) << "the key of node 3 is not known yet";
  node_.Peer(3).signer_key = KeyNumber(30);
  node_.Pass(100'000);
  ASSERT_EQ(node_.Tip(), 2U);
  AcceptAll(node_, ballot);
  EXPECT_EQ(node_.machine().signers(), (SignerList{2,
                                                   {{1, {LifeOf(1), KeyNumber(10)}},
                                                    {2, {LifeOf(2), KeyNumber(20)}},
                                                    {3, {LifeOf(3), KeyNumber(30)}}}}));
  node_.Pass(1'000'000);
  EXPECT_EQ(node_.Tip(), 2U) << "it is said once";
}

TEST_F(SignersTest, ALaterListNamesTheKeysThatHaveChanged) {
  const Ballot ballot = node_.Lead();
  node_.Pass(20'000);
  AcceptAll(node_, ballot);
  node_.Peer(2).signer_key = KeyNumber(21);
  node_.Pass(20'000);
  AcceptAll(node_, ballot);
  EXPECT_EQ(SaidAt(node_, 3), (SignerList{2, {{2, {LifeOf(2), KeyNumber(21)}}}}));
  EXPECT_EQ(node_.machine().signers().last_slot, 3U);
}

TEST_F(SignersTest, OneKeyIsNotNamedForTwoNodes) {
  node_.Peer(2).signer_key = KeyNumber(30);
  node_.Lead();
  node_.Pass(1'000'000);
  EXPECT_EQ(node_.Tip(), 1U);
}

TEST_F(SignersTest, AnAcceptorRefusesAListThatDoesNotFitTheChain) {
  const Ballot ballot = node_.Follow(3);
  const auto offer = [&](Slot previous, Incarnation of_node_2) {
    const Signers signers{{1, {LifeOf(1), KeyNumber(10)}},
                          {2, {of_node_2, KeyNumber(20)}},
                          {3, {LifeOf(3), KeyNumber(30)}}};
    const paxos::Log& log = node_->acceptor().log();
    node_.Hear(3, paxos::Accept{ballot, 1,
                                chain::Seal(2, log.At(1)->hash, log.At(1)->header.time,
                                            {MakeIdentifyRequest(previous, signers)})});
    node_.Turns();
    return node_.Tip();
  };
  EXPECT_EQ(offer(1, LifeOf(2)), 1U) << "there is no list before it";
  EXPECT_EQ(offer(0, 999), 1U) << "the chain knows another incarnation";
  EXPECT_EQ(offer(0, LifeOf(2)), 2U);
}

}  // namespace
}  // namespace cairn::replica
