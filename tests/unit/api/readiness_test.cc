#include "api/readiness.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

StatusReport Healthy() {
  StatusReport report;
  report.replica.role = api::NodeRole::kFollower;
  report.replica.leader = 1;
  report.replica.quorum = true;
  report.replica.words = "node 1 leads";
  report.replica.goal = 100;
  report.replica.applied = 90;
  return report;
}

TEST(ReadinessTest, ANodeIsReadyOnceItCanDoAllItsWork) {
  EXPECT_EQ(WhyNotReady(Healthy()), "");
  StatusReport forming = Healthy();
  forming.replica.role = api::NodeRole::kForming;
  EXPECT_EQ(WhyNotReady(forming), "node 1 leads");
  StatusReport alone = Healthy();
  alone.replica.quorum = false;
  EXPECT_EQ(WhyNotReady(alone), "node 1 leads");
  StatusReport behind = Healthy();
  behind.replica.goal = 1000;
  EXPECT_EQ(WhyNotReady(behind), "it has applied 90 of 1000 blocks");
  StatusReport leaving = Healthy();
  leaving.replica.leaving = true;
  EXPECT_NE(WhyNotReady(leaving), "");
  StatusReport full = Healthy();
  full.replica.full = true;
  EXPECT_NE(WhyNotReady(full), "");
}

}  // namespace
}  // namespace cairn::api
