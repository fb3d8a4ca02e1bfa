#include <gtest/gtest.h>

#include <algorithm>

#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

WorldOptions PruningOptions(std::uint64_t seed, std::size_t padding) {
  WorldOptions options = SeededOptions(3, seed);
  options.prune_every = 300'000;
  options.padding = padding;
  options.recent_blocks = 3;
  return options;
}

/// Runs until the two other nodes have pruned blocks that this one lacks.
bool LeavesBehind(World& world, NodeId node) {
  const auto has_pruned = [&](NodeId other) {
    return other == node || world.disk(other).base_slot() > world.disk(node).head().tip + 5;
  };
  return world.RunUntil([&] { return std::ranges::all_of(world.ids(), has_pruned); }, 5 * kSecond);
}

std::uint64_t Installs(const World& world) {
  return world.situations().count(static_cast<std::size_t>(Situation::kBaseInstalled));
}

// The file takes three times as long to fetch as the others take from one checkpoint to the next.
TEST(PruningTest, AWipedNodeReturnsWhileTheLogMovesOn) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Scenario scenario(PruningOptions(seed, 36));
    World& world = scenario.world;
    ASSERT_TRUE(scenario.Form());
    world.EndAllFaults();
    world.Endure({.delay_min = 500, .delay_max = 1'000, .bandwidth = 1'200'000});
    const Load load(&world, 2, 100, 10'000);
    world.RunFor(200'000);
    world.Kill(1);
    ASSERT_TRUE(LeavesBehind(world, 1)) << world.failure().value_or("");
    world.WipeDisk(1);
    const Slot then = world.decided();
    const auto votes = [&] {
      return world.Up(1) && world.disk(1).head().decided > then && world.replica(1).IsVoter();
    };
    ASSERT_TRUE(world.RunUntil(votes, 10 * kSecond)) << world.failure().value_or("");
    EXPECT_GE(Installs(world), 1U);
    EXPECT_LE(Installs(world), 2U);
  }
}

TEST(PruningTest, AMajorityGoesOnThoughOneOfItMustInstallFirst) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Scenario scenario(PruningOptions(seed, 2));
    World& world = scenario.world;
    ASSERT_TRUE(scenario.Form());
    const Load load(&world, 4, 100, 10'000);
    world.Kill(1);
    ASSERT_TRUE(LeavesBehind(world, 1)) << world.failure().value_or("");
    world.Kill(world.Leader() == 2 ? 2 : 3);
    world.Start(1);
    const Slot then = world.decided();
    ASSERT_TRUE(world.RunUntil([&] { return world.decided() > then + 10; }, 20 * kSecond))
        << world.failure().value_or("");
    EXPECT_GE(Installs(world), 1U);
  }
}

}  // namespace
}  // namespace cairn::sim
