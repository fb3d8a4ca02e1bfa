// A forwarded read carries the follower's promise, which may spare the leader a probe round (R9).

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

/// Whether the leader answers the read of node 2 without a probe round.
bool IsAnsweredAtOnce(OneNode* leader, const Ballot& promised) {
  leader->Hear(2, ForwardRead{.token = 5, .key = "key", .promised = promised});
  leader->Turns();
  const bool is_answered = !leader->Said<ForwardAnswer>(2).empty();
  EXPECT_EQ(leader->Said<paxos::Probe>().empty(), is_answered);
  return is_answered;
}

TEST(ForwardedReadTest, NamesThePromiseOfTheFollower) {
  OneNode node;
  const Ballot ballot = node.Follow(3);
  node->Read(1, "key");
  node.Turns();
  ASSERT_EQ(node.Said<ForwardRead>(3).size(), 1U);
  EXPECT_EQ(node.Said<ForwardRead>(3)[0].promised, ballot);
}

TEST(ForwardedReadTest, NeedsNoRoundAmongThreeVoters) {
  OneNode node;
  EXPECT_TRUE(IsAnsweredAtOnce(&node, node.Lead()));
}

TEST(ForwardedReadTest, NeedsARoundAmongFiveVoters) {
  OneNode node({.nodes = 5});
  EXPECT_FALSE(IsAnsweredAtOnce(&node, node.Lead()));
}

TEST(ForwardedReadTest, NeedsARoundIfTheFollowerNamesAnotherBallotOrNone) {
  for (const Ballot& promised : {BallotOf(99, 3), Ballot{}}) {
    OneNode node;
    (void)node.Lead();
    EXPECT_FALSE(IsAnsweredAtOnce(&node, promised));
  }
}

TEST(ForwardedReadTest, NeedsARoundIfTheFollowerHasLostItsDisk) {
  OneNode node;
  const Ballot ballot = node.Lead();
  node.lives[2] = LifeOf(2) + 1000;
  EXPECT_FALSE(IsAnsweredAtOnce(&node, ballot));
}

}  // namespace
}  // namespace cairn::replica
