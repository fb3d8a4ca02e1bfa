// R11: one wrong clock does not move the time of the chain.

#include <gtest/gtest.h>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

Micros NewestBlockTime(const World& world, NodeId node) {
  return world.replica(node).acceptor().log().tip_block().header.time;
}

TEST(ClocksTest, ALeaderWithABrokenClockUsesTheTimeOfTheMajorityAndReportsItsSkew) {
  for (const bool ahead : {true, false}) {
    Scenario s(3, 1);
    ASSERT_TRUE(s.Form());
    const NodeId leader = s.world.Leader();
    s.world.BreakClock(leader, ahead, 100 * kSecond);
    s.world.RunFor(60 * kSecond);
    ASSERT_TRUE(s.Writes(leader, kSecond)) << s.Trouble();
    // The other clocks are up to 5 s ahead.
    EXPECT_GT(NewestBlockTime(s.world, leader), s.world.TrueTime() - kSecond);
    EXPECT_LT(NewestBlockTime(s.world, leader), s.world.TrueTime() + 6 * kSecond);
    for (const NodeId node : s.world.ids()) {
      const std::int64_t days = s.world.replica(node).Report().skew / 86'000'000'000;
      EXPECT_EQ(days, node != leader ? 0 : ahead ? 366 : -366) << "node " << node;
    }
  }
}

TEST(ClocksTest, ALeaderThatIsCutOffStillDistrustsItsClock) {
  Scenario s(3, 1);
  ASSERT_TRUE(s.Form());
  const NodeId leader = s.world.Leader();
  s.world.RunFor(kSecond);
  const Slot tip = s.world.replica(leader).acceptor().log().tip();
  s.Isolate(leader);
  s.world.RunFor(100'000);
  s.world.BreakClock(leader, true, 2 * kSecond);
  EXPECT_FALSE(s.Writes(leader, 100'000));
  EXPECT_GT(s.world.replica(leader).acceptor().log().tip(), tip);
  EXPECT_LT(NewestBlockTime(s.world, leader), s.world.TrueTime() + 6 * kSecond);
  EXPECT_EQ(s.Trouble(), "none");
}

}  // namespace
}  // namespace cairn::sim
