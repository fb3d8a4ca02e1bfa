// A node catches up on blocks that each fill a message.

#include <gtest/gtest.h>

#include <algorithm>

#include "base/common/limits.h"
#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

constexpr std::size_t kMessageFillingValue = kMaxCatchUpBytes / 2;

WorldOptions LargeBlockOptions(std::size_t nodes, std::size_t piece_blocks) {
  WorldOptions options = SeededOptions(nodes, 1);
  options.recent_blocks = 8;
  options.catch_up_blocks = piece_blocks;
  options.block_requests = 1;
  return options;
}

TEST(LargeBlockCatchUpTest, FewBlocksWaitInMemoryForEarlierOnes) {
  for (const std::size_t nodes : {3, 5}) {
    Scenario cluster(LargeBlockOptions(nodes, 50));
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    const NodeId late = cluster.Except({world.Leader()}).front();
    world.Kill(late);
    {
      const Load load(&world, 4, kMessageFillingValue);
      ASSERT_TRUE(world.RunUntil([&] { return world.decided() > 200; }, 60 * kSecond));
    }
    world.Start(late);
    Slot tip = world.disk(late).head().tip;
    Slot largest_commit = 0;
    const auto has_caught_up = [&] {
      largest_commit = std::max(largest_commit, world.disk(late).head().tip - tip);
      tip = world.disk(late).head().tip;
      return cluster.Settled();
    };
    EXPECT_TRUE(world.RunUntil(has_caught_up, 20 * kSecond));
    EXPECT_LE(largest_commit, 16U) << nodes << " nodes";
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

TEST(LargeBlockCatchUpTest, ANodeOvertakesSteadyWrites) {
  WorldOptions options = LargeBlockOptions(3, 8);
  options.sync_min = options.sync_max = 5'000;
  Scenario cluster(options);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  const NodeId late = cluster.Except({leader}).front();
  const auto write = [&](std::uint64_t sequence) {
    Request request;
    request.client = 1;
    request.sequence = request.first_open = sequence;
    request.key = "key";
    request.value.assign(kMessageFillingValue, 'x');
    ASSERT_TRUE(world.Write(leader, request, [](const api::Answer& /*answer*/) {}));
    world.RunFor(8'000);
  };
  world.Kill(late);
  for (std::uint64_t sequence = 1; sequence <= 400; ++sequence) {
    write(sequence);
    if (sequence == 50) {
      world.Start(late);
    }
  }
  EXPECT_GT(world.decided(), 390U);
  EXPECT_GE(world.disk(late).head().tip + 8, world.decided());
  EXPECT_EQ(cluster.Trouble(), "none");
}

}  // namespace
}  // namespace cairn::sim
