#include "core/replica/members/contacts.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

std::vector<NodeId> IdsToDial(OneNode& node) {
  std::vector<NodeId> ids;
  for (const Member& peer : node->contacts().peers) {
    ids.push_back(peer.id);
  }
  return ids;
}

TEST(ContactsTest, AVoterTalksToItsTableAndToWhoeverIsAheadOfIt) {
  OneNode node({.chain = paxos::ChainWithTable()});
  node->SetListed(paxos::VotersAs({1, 2, 3, 4}));
  const std::uint64_t number = node->contacts().generation;
  node.Follow(2);
  node.Start(4, 3);
  node.Peer(4).version = kFourthVersion;
  node.Pass(100'000);
  EXPECT_EQ(node->contacts().generation, number);
  node.Peer(4).tip = node.Peer(4).decided = 900;
  node.Pass(20'000);
  EXPECT_EQ(IdsToDial(node), (std::vector<NodeId>{2, 3, 4}));
  EXPECT_EQ(node->contacts().peers.back().address.host, "db4");
  EXPECT_FALSE(node.Said<paxos::Fetch>(4).empty());
  EXPECT_EQ(node->Report().heard, 3U);
  node.Lose(4);
  node.Pass(11 * kSecond);
  EXPECT_EQ(IdsToDial(node), (std::vector<NodeId>{2, 3}));
}

/// A chain whose block 2 moves node 3 to the host "new".
std::vector<BlockPtr> ChainThatMovesNode3() {
  std::vector<Member> all = paxos::VotersAs({1, 2, 3});
  all.back().address.host = "new";
  return paxos::Regroup(paxos::ChainWithTable(), all);
}

TEST(ContactsTest, AnAcceptedUpdateAddsAnAddressUntilItIsCut) {
  OneNode node({.chain = paxos::ChainWithTable()});
  const Ballot ballot = node.Follow(2);
  const std::uint64_t number = node->contacts().generation;
  node.Hear(2, paxos::Accept{ballot, 1, ChainThatMovesNode3().back()});
  node.Turns();
  EXPECT_GT(node->contacts().generation, number);
  EXPECT_EQ(node->contacts().peers.back().address.host, "db3");
  ASSERT_EQ(node->contacts().updated.size(), 1U);
  EXPECT_EQ(node->contacts().updated[0].id, 3U);
  EXPECT_EQ(node->contacts().updated[0].address.host, "new");

  node.Hear(3, paxos::AcceptSync{BallotOf(9, 3), 1, 1, paxos::ChainWithTable().back()->hash, {}});
  node.Turns();
  ASSERT_EQ(node.Tip(), 1U);
  EXPECT_TRUE(node->contacts().updated.empty());
}

TEST(ContactsTest, AnAcceptedUpdateOutlastsARestartAndEndsWhenItIsDecided) {
  OneNode node({.chain = ChainThatMovesNode3(), .decided = 1});
  ASSERT_EQ(node->contacts().updated.size(), 1U);
  node.Hear(2, paxos::Accept{node.Follow(2), 2, paxos::Grow(ChainThatMovesNode3(), 1).back()});
  node.Turns();
  EXPECT_TRUE(node->contacts().updated.empty());
  EXPECT_EQ(node->contacts().peers.back().address.host, "new");
}

TEST(ContactsTest, ANodeThatItsTableLacksTalksToItsFileAndIsNotRemoved) {
  OneNode node({.chain = paxos::ChainWithTable(), .self = 5});
  node->SetListed(paxos::VotersAs({4, 5}));
  EXPECT_EQ(IdsToDial(node), (std::vector<NodeId>{1, 2, 3, 4}));
  node.Pass(2 * kSecond);
  EXPECT_TRUE(node.Said<paxos::Prepare>().empty());
  EXPECT_EQ(node->Report().role, api::NodeRole::kLearner);
  // R12: it may have a vote that it does not know of.
  node.Hear(2, paxos::Prepare{BallotOf(9, 2), 1, BallotOf(5, 3), 1});
  node.Turns();
  EXPECT_EQ(node.Said<paxos::Promise>(2).size(), 1U);
}

TEST(ContactsTest, ARemovedNodeSaysSoSendsClientsOnAndNeverStands) {
  OneNode node(
      {.chain = paxos::Regroup(paxos::ChainWithTable(), paxos::VotersAs({2, 3})), .decided = 2});
  node->Submit(1, PutOf(7, 1));
  node.Turns();
  ASSERT_EQ(node.answers.size(), 1U);
  EXPECT_EQ(node.answers[0].answer.code, Code::kUnavailable);
  EXPECT_NE(node.answers[0].answer.message.find("removed from the cluster at slot 2"),
            std::string::npos);
  node.Pass(2 * kSecond);
  EXPECT_TRUE(node.Said<paxos::Prepare>().empty());
  EXPECT_EQ(node->Report().role, api::NodeRole::kRemoved);
}

TEST(ContactsTest, ARemovalIsDoneOnlyAfterItsLastRecordOrItsNotice) {
  const auto open = paxos::Regroup(paxos::ChainWithTable(), paxos::VotersAs({2, 3}));
  for (const Slot decided : {1U, 2U, 3U}) {
    OneNode node({.chain = paxos::Regroup(open, paxos::VotersAs({2, 3})), .decided = decided});
    node->NoteRemoved(9);
    EXPECT_EQ(node->IsRemovalDone(), decided == 3);
    node->NoteRemoved(2);
    EXPECT_EQ(node->IsRemovalDone(), decided >= 2);
  }
}

TEST(ContactsTest, TheNoticeOfARemovalIsOnlyAdvice) {
  OneNode node({.chain = paxos::ChainWithTable()});
  node->NoteRemoved(9);
  EXPECT_EQ(node->removed(), 9U);
  node.Turns();
  EXPECT_TRUE(node.writes.empty());
  node.Follow(2);
  EXPECT_EQ(node->removed(), 0U);
  node.Lose(2);
  node.Lose(3);
  node.Pass(6 * kSecond);
  EXPECT_EQ(node->removed(), 0U);
}

TEST(ContactsTest, AnAcceptorTakesNoTableThatChangesTwoVoters) {
  OneNode node({.chain = paxos::ChainWithTable()});
  const Ballot ballot = node.Follow(2);
  node.Hear(2, paxos::Accept{ballot, 1,
                             paxos::Regroup(paxos::ChainWithTable(), paxos::VotersAs({2})).back()});
  node.Turns();
  EXPECT_EQ(node.Tip(), 1U);
}

}  // namespace
}  // namespace cairn::replica
