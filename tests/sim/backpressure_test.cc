// RocksDB's background work falls behind.

#include <gtest/gtest.h>

#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

TEST(BackpressureTest, DelayedWritersStopTheWritesAndCauseNoElection) {
  for (const auto delay : {&World::DelayStateWriter, &World::DelayLedgerFlush}) {
    Scenario cluster(3, 1);
    ASSERT_TRUE(cluster.Form());
    const Load load(&cluster.world, 32, 100, 100'000);
    const Slot before = cluster.world.decided();
    for (const NodeId id : cluster.world.ids()) {
      (cluster.world.*delay)(id, 10 * kSecond);
    }
    EXPECT_TRUE(cluster.IsQuietFor(9 * kSecond));
    EXPECT_LE(cluster.world.decided(), before + 16);
    EXPECT_GE(cluster.world.replica(1).backpressure().total_wait(), 8 * kSecond);
    EXPECT_TRUE(cluster.IsQuietFor(3 * kSecond));
    EXPECT_GT(load.done(), 100U);
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

TEST(BackpressureTest, AFollowerBoundsItsUnappliedBlocksAndCatchesUpLater) {
  WorldOptions options = SeededOptions(3, 1);
  options.max_unapplied_bytes = 5'000;
  Scenario cluster(options);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  const NodeId slow = cluster.Except({leader}).front();
  const std::uint64_t round = cluster.Round();
  world.DelayStateWriter(slow, 10 * kSecond);
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(cluster.Writes(leader, kSecond));
  }
  world.RunFor(kSecond);
  EXPECT_LT(world.replica(slow).acceptor().log().decided_bytes(), 2 * options.max_unapplied_bytes);
  EXPECT_LT(world.disk(slow).head().tip, 100U);
  EXPECT_TRUE(world.RunUntil([&] { return cluster.Settled(); }, 15 * kSecond));
  EXPECT_EQ(cluster.Round(), round);
  EXPECT_EQ(cluster.Trouble(), "none");
}

// The followers drop every block in flight, and only the leader has these blocks.
TEST(BackpressureTest, LargeWritesRegainTheirRateAfterAllFollowersPause) {
  constexpr std::size_t kValueBytes = 1'000'000;
  for (const std::uint64_t bandwidth : {2'000'000U, 120'000'000U}) {
    WorldOptions options = SeededOptions(3, 1);
    options.block_requests = 1;
    Scenario cluster(options);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    world.Endure({.delay_min = 1'000, .delay_max = 1'000, .bandwidth = bandwidth});
    const Micros block_time = kValueBytes * kSecond / bandwidth;
    const Load load(&world, 8, kValueBytes);
    world.RunFor(10 * block_time);
    for (const NodeId follower : cluster.Except({world.Leader()})) {
      world.DelayLedgerFlush(follower, 2 * block_time);
    }
    world.RunFor(20 * block_time);
    const std::uint64_t before = load.done();
    world.RunFor(20 * block_time);
    EXPECT_GE(load.done() - before, 18U) << "bandwidth " << bandwidth;
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

TEST(BackpressureTest, ALeaderWhoseWriterHangsIsReplaced) {
  for (const auto delay : {&World::DelayStateWriter, &World::DelayLedgerFlush}) {
    Scenario cluster(3, 1);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    const NodeId hung = world.Leader();
    const Load load(&world, 3, 100, kSecond);
    (world.*delay)(hung, 40 * kSecond);
    world.RunFor(replica::Backpressure::kHungTimeout + 5 * kSecond);
    EXPECT_TRUE(cluster.SomeoneWrites(cluster.Except({hung}), kSecond));
    EXPECT_NE(cluster.Words(hung).find("check its disk"), std::string::npos);
    EXPECT_FALSE(world.replica(hung).Learns());
    EXPECT_TRUE(cluster.IsQuietFor(25 * kSecond));
    EXPECT_TRUE(world.replica(hung).Learns());
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

}  // namespace
}  // namespace cairn::sim
