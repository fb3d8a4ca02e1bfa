#include "node/observe/condition_logger.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

api::ReplicaStatus SituationUnder(NodeId leader) {
  api::ReplicaStatus status;
  status.leader = leader;
  status.words = "leader " + std::to_string(leader);
  return status;
}

TEST(SituationNewsTest, TheMomentBetweenTwoLeadersIsNewsOnlyIfItLasts) {
  ConditionLogger news;
  EXPECT_TRUE(news.ShouldLog(SituationUnder(0), 0));
  EXPECT_TRUE(news.ShouldLog(SituationUnder(1), 10));
  EXPECT_FALSE(news.ShouldLog(SituationUnder(1), 20));
  EXPECT_FALSE(news.ShouldLog(SituationUnder(0), 30));
  EXPECT_TRUE(news.ShouldLog(SituationUnder(2), 40));
  EXPECT_FALSE(news.ShouldLog(SituationUnder(0), 50));
  EXPECT_TRUE(news.ShouldLog(SituationUnder(0), kSecond));
}

TEST(SituationNewsTest, ASilentLeaderIsNewsAtOnce) {
  ConditionLogger news;
  EXPECT_TRUE(news.ShouldLog(SituationUnder(1), 10));
  api::ReplicaStatus status = SituationUnder(0);
  status.missing = {1};
  EXPECT_TRUE(news.ShouldLog(status, 20));
}

}  // namespace
}  // namespace cairn::node
