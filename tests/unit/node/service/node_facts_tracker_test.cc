#include "node/service/node_facts_tracker.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

TEST(TrackLeaderTest, TheTimeWithoutALeaderCountsFromItsLastLoss) {
  ports::NodeFacts facts;
  api::ReplicaStatus status;
  TrackLeader(status, 10, &facts);
  TrackLeader(status, 20, &facts);
  EXPECT_EQ(facts.leaderless_since, 10U);
  EXPECT_EQ(facts.stalled_since, 10U);
  status.quorum = true;
  TrackLeader(status, 30, &facts);
  EXPECT_EQ(facts, ports::NodeFacts{});
  status.quorum = false;
  TrackLeader(status, 40, &facts);
  EXPECT_EQ(facts.leaderless_since, 40U);
}

TEST(TrackLeaderTest, AFullNodeIsStalledOnlyWhileOthersHaveMoreBlocks) {
  ports::NodeFacts facts;
  api::ReplicaStatus status;
  status.quorum = status.full = true;
  TrackLeader(status, 10, &facts);
  EXPECT_EQ(facts.stalled_since, 0U);
  status.goal = 1;
  TrackLeader(status, 20, &facts);
  EXPECT_EQ(facts.stalled_since, 20U);
  EXPECT_EQ(facts.leaderless_since, 0U);
  status.full = false;
  TrackLeader(status, 30, &facts);
  EXPECT_EQ(facts.stalled_since, 0U);
}

}  // namespace
}  // namespace cairn::node
