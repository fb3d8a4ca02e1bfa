#include "node/observe/situation_news.h"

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
  SituationNews news;
  EXPECT_TRUE(news.Look(SituationUnder(0), 0));
  EXPECT_TRUE(news.Look(SituationUnder(1), 10));
  EXPECT_FALSE(news.Look(SituationUnder(1), 20));
  EXPECT_FALSE(news.Look(SituationUnder(0), 30));
  EXPECT_TRUE(news.Look(SituationUnder(2), 40));
  EXPECT_FALSE(news.Look(SituationUnder(0), 50));
  EXPECT_TRUE(news.Look(SituationUnder(0), kSecond));
}

TEST(SituationNewsTest, ASilentLeaderIsNewsAtOnce) {
  SituationNews news;
  EXPECT_TRUE(news.Look(SituationUnder(1), 10));
  api::ReplicaStatus status = SituationUnder(0);
  status.missing = {1};
  EXPECT_TRUE(news.Look(status, 20));
}

}  // namespace
}  // namespace cairn::node
