// A node catches up on blocks that each fill a message.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <variant>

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

/// A follower misses three large blocks, and returns after `downtime` over a narrow link. If `write_after` is
/// not 0, a small write follows the return after that time. Returns how many large blocks the follower is sent.
std::size_t CountLargeBlocksSent(Micros downtime, Micros write_after, std::size_t small_blocks) {
  constexpr std::size_t kLargeValue = 100'000;
  Scenario cluster(3, downtime + write_after);
  World& world = cluster.world;
  EXPECT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  const NodeId late = cluster.Except({leader}).front();
  world.Kill(late);
  world.RunFor(kSecond);
  for (ClientId client = 1; client <= 3; ++client) {
    Request request;
    request.client = client;
    request.sequence = request.first_open = 1;
    request.key = "key";
    request.value.assign(kLargeValue, 'x');
    world.Write(leader, request, [](const api::Answer& /*answer*/) {});
    world.RunFor(10'000);
  }
  for (std::size_t i = 0; i < small_blocks; ++i) {
    EXPECT_TRUE(cluster.Writes(leader, kSecond));
  }
  world.RunFor(downtime);

  std::size_t sent = 0;
  const auto count = [&sent](const auto& message) {
    if constexpr (requires { message.blocks; }) {
      for (const BlockPtr& block : message.blocks) {
        sent += block->encoded.size() / kLargeValue;
      }
    } else if constexpr (std::is_same_v<decltype(message), const paxos::Accept&>) {
      sent += message.block->encoded.size() / kLargeValue;
    }
  };
  world.LoseWhere([&](NodeId /*from*/, const replica::Outbound& outbound) {
    if (outbound.to == late) {
      std::visit(count, outbound.message);
    }
    return false;
  });
  world.Endure({.bandwidth = 250'000});
  world.Start(late);
  if (write_after != 0) {
    world.RunFor(write_after);
    EXPECT_TRUE(cluster.Writes(leader, kSecond));
  }
  EXPECT_TRUE(world.RunUntil([&] { return cluster.Settled(); }, 20 * kSecond));
  world.RunFor(3 * kSecond);
  EXPECT_EQ(cluster.Trouble(), "none");
  return sent;
}

TEST(NarrowLinkCatchUpTest, EachBlockIsSentOnceWheneverTheNodeReturns) {
  // The leader's heartbeats that cause a Behind become rarer while its tip stays the same.
  for (Micros downtime = 10'000; downtime < 2 * kSecond; downtime += 30'000) {
    EXPECT_EQ(CountLargeBlocksSent(downtime, 0, 0), 3U) << "downtime " << downtime;
  }
}

TEST(NarrowLinkCatchUpTest, EachBlockIsSentOnceWheneverAnAcceptShowsTheGap) {
  for (Micros write_after = 5'000; write_after < 500'000; write_after += 10'000) {
    EXPECT_EQ(CountLargeBlocksSent(4 * kSecond, write_after, 0), 3U) << "after " << write_after;
  }
}

TEST(NarrowLinkCatchUpTest, EachBlockIsSentOnceToANodeThatIsFarBehind) {
  // The node fetches without delay, and the leader still has all these blocks in memory.
  const std::size_t small_blocks = WorldOptions().recent_blocks * 3 / 4;
  for (Micros downtime = 10'000; downtime < 500'000; downtime += 20'000) {
    EXPECT_EQ(CountLargeBlocksSent(downtime, 0, small_blocks), 3U) << "downtime " << downtime;
  }
}

// Each fetch takes longer than a heartbeat here, so its answer always finds the peers further ahead.
TEST(DistantCatchUpTest, ANodeStopsFetchingAndFollowsTheLeaderUnderSteadyWrites) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario cluster(3, seed);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    world.Endure({.delay_min = 40'000, .delay_max = 45'000, .bandwidth = 100'000'000});
    const NodeId late = cluster.Except({world.Leader()}).front();
    world.Kill(late);
    const Load load(&world, 8, 100);
    ASSERT_TRUE(world.RunUntil([&] { return world.decided() > 400; }, 60 * kSecond));
    world.Start(late);
    world.RunFor(5 * kSecond);
    const auto fetched = world.replica(late).transfer().block_fetcher().fetched();
    const Slot decided = world.decided();
    world.RunFor(5 * kSecond);
    EXPECT_GT(world.disk(late).head().tip, decided) << "seed " << seed;
    EXPECT_EQ(world.replica(late).transfer().block_fetcher().fetched(), fetched) << "seed " << seed;
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

}  // namespace
}  // namespace cairn::sim
