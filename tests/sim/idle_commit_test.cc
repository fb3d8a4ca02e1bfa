// An idle node stores what it knows as decided.

#include <gtest/gtest.h>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

TEST(IdleCommitTest, ANodeThatRestartsAloneHasTheLastWrite) {
  Scenario cluster(5, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  ASSERT_TRUE(cluster.Writes(1, kSecond));
  world.RunFor(2 * kSecond);
  for (const NodeId id : world.ids()) {
    world.Kill(id);
  }
  for (const NodeId id : world.ids()) {
    EXPECT_EQ(world.disk(id).head().decided, world.decided());
    world.Start(id);
    EXPECT_EQ(world.replica(id).Report().applied, world.decided());
    world.Kill(id);
  }
}

TEST(IdleCommitTest, ItCostsABusyNodeNothingAndAnIdleNodeOneCommit) {
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  world.RunFor(3 * kSecond);
  const std::uint64_t before = world.disk(1).commits();
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(cluster.Writes(1, kSecond));
    world.RunFor(kSecond / 2);
  }
  EXPECT_EQ(world.disk(1).commits(), before + 10);
  world.RunFor(30 * kSecond);
  EXPECT_EQ(world.disk(1).commits(), before + 11);
}

TEST(IdleCommitTest, AStallOfAllDisksAroundItCostsNoLeader) {
  for (Micros pause = 700'000; pause <= 1'150'000; pause += 10'000) {
    Scenario cluster(3, pause);
    ASSERT_TRUE(cluster.Form());
    ASSERT_TRUE(cluster.Writes(1, kSecond));
    cluster.world.RunFor(pause);
    for (const NodeId id : cluster.world.ids()) {
      cluster.world.SlowDisk(id, 3 * kSecond, 10 * kSecond);
    }
    EXPECT_TRUE(cluster.IsQuietFor(10 * kSecond)) << pause;
  }
}

}  // namespace
}  // namespace cairn::sim
