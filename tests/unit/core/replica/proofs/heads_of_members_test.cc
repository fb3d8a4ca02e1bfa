// M3: the list of signers and the kept head after a change of voters.

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "core/chain/head.h"
#include "core/replica/proofs/heads.h"
#include "tests/unit/core/chain/signing.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

/// Node 1 leads, and slot 3 has changed the members.
class HeadsOfMembersTest : public ::testing::Test {
 protected:
  static chain::SignerSeed SecretOf(NodeId node) { return chain::SeedOf(std::to_string(node)); }

  /// The voters were the nodes up to `before`, and are those up to `after`. `keyless` tells no key.
  void Begin(NodeId before, NodeId after, NodeId keyless = 0) {
    BeginWithTable(before, MembersFromIncarnations(paxos::Roster(after)).entries, keyless);
  }
  void BeginWithTable(NodeId before, const std::vector<Member>& after, NodeId keyless = 0) {
    Signers signers;
    for (NodeId id = 1; id <= before; ++id) {
      signers[id] = {LifeOf(id), chain::DerivePublicKey(SecretOf(id))};
    }
    std::vector<BlockPtr> blocks{paxos::Genesis()};
    const auto append = [&blocks](std::vector<Request> requests) {
      blocks.push_back(chain::Seal(blocks.size(), blocks.back()->hash, 1000, std::move(requests)));
    };
    append({MakeFormRequest(paxos::Roster(before)), MakeVersionRequest(kFourthVersion),
            MakeMembersRequest({0, MembersFromIncarnations(paxos::Roster(before)).entries})});
    append({MakeIdentifyRequest(0, signers)});
    append({MakeMembersRequest({1, after})});
    node_ = std::make_unique<OneNode>(OneNode::Made{
        .chain = blocks, .decided = 3, .nodes = 4, .key = chain::DerivePublicKey(SecretOf(1))});
    heads().SetSigners(ReadSigners(2, [&blocks](Slot slot) { return blocks.at(slot); }));
    for (NodeId id = 2; id <= 4; ++id) {
      node_->Peer(id).speaks = node_->Peer(id).version = kFourthVersion;
      node_->Peer(id).signer_key =
          id == keyless ? SignerKey{} : chain::DerivePublicKey(SecretOf(id));
    }
    ASSERT_EQ(node_->machine().members().changed_slot, 3U);
    ballot_ = node_->Lead();
    Decide();
  }
  Heads& heads() { return (*node_)->heads(); }
  /// Nodes 2 and 3 accept whatever the leader seals.
  void Decide() {
    for (int i = 0; i < 10; ++i) {
      AcceptAll(*node_, ballot_);
      node_->Pass(20'000);
    }
  }
  /// The nodes sign the head of all that is applied.
  void Sign(const std::vector<NodeId>& nodes) {
    const chain::Head head{heads().origin(), node_->machine().applied() + 1, chain::Sha256("root")};
    for (const NodeId id : nodes) {
      const Cosigned cosigned{head.size, head.root, chain::Cosign(head, SecretOf(id), 100)};
      if (id == 1) {
        (*node_)->heads().OnOwnSignature(cosigned, chain::MakeLogSignatureLine(head, SecretOf(id)));
      } else {
        node_->Hear(id, cosigned);
      }
    }
    node_->Turns();
  }
  /// Makes the call, and lets node 2 confirm the leader. Returns the refusal, if one comes.
  api::ChangeRefusal Ask(api::ManageCall::Kind kind, NodeId id) {
    node_->Forget();
    (*node_)->Manage(++token_, {.kind = kind, .node = id, .address = paxos::EntryAs(id).address});
    node_->Pass(20'000);
    for (const paxos::Probe& probe : node_->Said<paxos::Probe>(2)) {
      node_->Hear(2, paxos::ProbeAck{ballot_, probe.number});
    }
    node_->Turns();
    return node_->answers.empty() ? api::ChangeRefusal::kNone : node_->answers[0].answer.refusal;
  }
  [[nodiscard]] bool SendsToRecovery() const {
    return (*node_)->ReportMembers().waits.find("`cairn key recover`") != std::string::npos;
  }
  [[nodiscard]] bool IsDone() const { return !node_->machine().members().change_pending; }

  std::unique_ptr<OneNode> node_;
  Ballot ballot_;
  Token token_ = 100;
};

TEST_F(HeadsOfMembersTest, ARemovalIsDoneWhenAQuorumStoresAHeadThatTheOldListSigned) {
  Begin(4, 3);
  ASSERT_EQ(node_->machine().signers().last_slot, 4U);
  EXPECT_TRUE(HaveSameNodes(node_->machine().signers().signers, paxos::Roster(3)));
  Sign({1, 2});
  EXPECT_TRUE(heads().kept_heads().empty()) << "two are no majority of the four before";
  EXPECT_TRUE(heads().DescribeWait().starts_with("nodes 3 and 4 to sign"))
      << heads().DescribeWait();
  Sign({4});
  ASSERT_EQ(heads().kept_heads().size(), 1U);
  EXPECT_EQ(heads().stored_size(), 0U) << "the driver writes it at the end of the turn";
  node_->Peer(4).kept = 5;
  Decide();
  EXPECT_EQ(node_->Said<paxos::Heartbeat>(2).back().kept, 5U);
  EXPECT_FALSE(IsDone()) << "the removed node is no part of the quorum";
  node_->Peer(2).kept = 5;
  Decide();
  EXPECT_TRUE(IsDone()) << heads().DescribeWait();
}

TEST_F(HeadsOfMembersTest, AHeadThatCouldNotBeWrittenDoesNotCount) {
  Begin(4, 3);
  heads().SetStorePending(true);
  Sign({1, 2, 3});
  node_->Peer(2).kept = 5;
  Decide();
  EXPECT_FALSE(heads().IsSettled());
  heads().SetStorePending(false);
  Decide();
  EXPECT_TRUE(IsDone()) << heads().DescribeWait();
}

TEST_F(HeadsOfMembersTest, TheBlockThatGivesAVoteNamesTheKeyToo) {
  std::vector<Member> table = MembersFromIncarnations(paxos::Roster(3)).entries;
  table.push_back(paxos::EntryAs(4, MemberRole::kJoining));
  BeginWithTable(3, table);
  ASSERT_EQ(node_->machine().members().voters_changed_slot, 4U);
  ASSERT_EQ(node_->machine().signers().last_slot, 4U);
  EXPECT_EQ(node_->machine().signers().signers.at(4).key, chain::DerivePublicKey(SecretOf(4)));
  node_->Lose(4);
  Sign({1, 2, 3});
  EXPECT_FALSE(IsDone());
  node_->Peer(2).kept = node_->Peer(3).kept = 5;
  Decide();
  EXPECT_TRUE(IsDone()) << heads().DescribeWait();
}

TEST_F(HeadsOfMembersTest, AVoterWhoseKeyIsNotKnownIsNamedLater) {
  Begin(3, 4, 4);
  EXPECT_TRUE(IsDone()) << heads().DescribeWait();
  EXPECT_EQ(node_->machine().signers().last_slot, 2U);
  node_->Peer(4).signer_key = chain::DerivePublicKey(SecretOf(4));
  Decide();
  EXPECT_TRUE(HaveSameNodes(node_->machine().signers().signers, paxos::Roster(4)));
}

TEST_F(HeadsOfMembersTest, ARecoveryEndsAChangeWhoseOldSignersAreGone) {
  Begin(4, 3);
  EXPECT_FALSE(SendsToRecovery());
  node_->Lose(3);
  node_->Lose(4);
  node_->Pass(5'000'000);
  EXPECT_TRUE(SendsToRecovery());
  ASSERT_EQ(heads().lost_proofs(), (api::LostProofs{{1, 2}, {}, {3, 4}}));
  EXPECT_NE(api::Describe(*heads().lost_proofs()).find("nodes 3 and 4 are silent"),
            std::string::npos);
  heads().RequestRecovery();
  node_->Pass(20'000);
  Decide();
  ASSERT_EQ(node_->machine().signers().last_slot, 5U);
  Sign({1, 2});
  node_->Peer(2).kept = 6;
  Decide();
  EXPECT_EQ(heads().lost_proofs(), std::nullopt);
  EXPECT_TRUE(IsDone()) << heads().DescribeWait();
}

TEST_F(HeadsOfMembersTest, AJoiningNodeGetsNoVoteWhileProofsAreLost) {
  std::vector<Member> table = MembersFromIncarnations(paxos::Roster(2)).entries;
  table.push_back(paxos::EntryAs(3, MemberRole::kLearner));
  BeginWithTable(2, table);
  node_->Peer(2).signer_key = chain::DerivePublicKey(SecretOf(20));
  node_->Pass(5'000'000);
  ASSERT_TRUE(heads().lost_proofs().has_value());
  EXPECT_EQ(Ask(api::ManageCall::Kind::kPromote, 3), api::ChangeRefusal::kChangeInProgress);
  EXPECT_EQ(Ask(api::ManageCall::Kind::kAdd, 4), api::ChangeRefusal::kNone);
  Decide();
  node_->Hear(4, paxos::Accepted{ballot_, node_->Tip()});
  Decide();
  EXPECT_EQ(node_->machine().members().CountVoters(), 2U);
  EXPECT_TRUE(SendsToRecovery());
}

TEST_F(HeadsOfMembersTest, AnOpenChangeAllowsOnlyUpdates) {
  using Kind = api::ManageCall::Kind;
  Begin(4, 3);
  EXPECT_EQ(Ask(Kind::kAdd, 5), api::ChangeRefusal::kChangeInProgress);
  EXPECT_EQ(Ask(Kind::kRemove, 2), api::ChangeRefusal::kChangeInProgress);
  EXPECT_EQ(node_->Tip(), 4U);
  EXPECT_EQ(Ask(Kind::kUpdate, 2), api::ChangeRefusal::kNone);
  Decide();
  EXPECT_EQ(node_->machine().members().Find(2)->address.host, "db2");
  EXPECT_FALSE(IsDone());
}

}  // namespace
}  // namespace cairn::replica
