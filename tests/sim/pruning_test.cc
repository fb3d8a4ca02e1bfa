#include <gtest/gtest.h>

#include <algorithm>

#include "sim/pruned_cluster.h"
#include "sim/prunes.h"

namespace cairn::sim {
namespace {

constexpr RetentionPolicy kUntilCompacted{.kind = RetentionPolicy::Kind::kCompacted};
constexpr RetentionPolicy kForASecond{.kind = RetentionPolicy::Kind::kPeriod, .seconds = 1};

TEST(PruningTest, ByDefaultNoCheckpointIsTakenWhateverClientsCompact) {
  PrunedCluster cluster(1);
  cluster.Work(kSecond);
  ASSERT_TRUE(cluster.Compacts(cluster.world.machine(1).revision()));
  cluster.Work(kSecond);
  EXPECT_EQ(cluster.Count(Situation::kCheckpointTaken), 0U);
}

TEST(PruningTest, BlocksStayUntilAClientHasCompactedPastThem) {
  PrunedCluster cluster(1);
  ASSERT_TRUE(cluster.Retains(kUntilCompacted));
  cluster.Work(kSecond);
  const kv::Checkpoint pending = cluster.world.machine(1).retention().pending;
  ASSERT_GT(pending.revision, 2U);
  ASSERT_TRUE(cluster.Compacts(pending.revision - 1));
  cluster.world.RunFor(3 * kSecond);
  EXPECT_EQ(cluster.Count(Situation::kBaseMoved), 0U);
  ASSERT_TRUE(cluster.Compacts(pending.revision));
  EXPECT_TRUE(cluster.PassAll(pending.slot - 1));
}

TEST(PruningTest, APeriodPrunesAnIdleClusterWhichThenComesToRest) {
  PrunedCluster cluster(1);
  cluster.Work(200'000);
  const Slot written = cluster.world.decided();
  ASSERT_TRUE(cluster.Retains(kForASecond));
  ASSERT_TRUE(cluster.PassAll(written));
  cluster.world.RunFor(5 * kSecond);
  const Slot then = cluster.world.decided();
  cluster.world.RunFor(5 * kSecond);
  EXPECT_EQ(cluster.world.decided(), then);
}

TEST(PruningTest, FullDisksTakeACompactionAndPrune) {
  PrunedCluster cluster(1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Retains(kUntilCompacted));
  cluster.Work(kSecond);
  std::ranges::for_each(world.ids(), [&](NodeId id) { world.FillDisk(id, 3600 * kSecond); });
  world.RunFor(kSecond);
  ASSERT_FALSE(cluster.Writes(1, kSecond));
  ASSERT_TRUE(cluster.Compacts(world.machine(1).revision()));
  EXPECT_TRUE(cluster.PassAll(0));
}

TEST(PruningTest, AWrongStateIsFoundAndRebuiltAtAnyNode) {
  for (const NodeId node : {1, 2, 3}) {
    PrunedCluster cluster(1);
    cluster.Work(200'000);
    ASSERT_TRUE(cluster.world.SpoilState(node));
    EXPECT_EQ(FinishPruning(&cluster.world, false), std::nullopt);
    EXPECT_EQ(cluster.Count(Situation::kWrongStateFound), 1U);
  }
}

TEST(PruningTest, TwoNodesThatDifferPruneNothingUntilTheThirdReturns) {
  PrunedCluster cluster(1);
  World& world = cluster.world;
  cluster.Work(200'000);
  ASSERT_TRUE(world.SpoilState(1));
  world.Kill(3);
  EXPECT_FALSE(cluster.Prunes());
  EXPECT_EQ(cluster.Count(Situation::kWrongStateFound), 0U);
  world.Start(3);
  ASSERT_TRUE(cluster.Prunes());
  EXPECT_TRUE(cluster.PassAll(0));
  EXPECT_EQ(cluster.Count(Situation::kWrongStateFound), 1U);
}

// The file takes twice as long to fetch as the others take from one checkpoint to the next.
TEST(PruningTest, AWipedNodeReturnsWhileTheLogMovesOn) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    PrunedCluster cluster(seed, 72);
    World& world = cluster.world;
    world.Endure({.delay_min = 500, .delay_max = 1'000, .bandwidth = 1'200'000});
    ASSERT_TRUE(cluster.Retains(kForASecond));
    const Load load(&world, 2, 100, 10'000);
    world.Kill(1);
    ASSERT_TRUE(cluster.PassAll(0, 1));
    world.WipeDisk(1);
    const Slot then = world.decided();
    const auto votes = [&] {
      return world.Up(1) && world.disk(1).head().decided > then && world.replica(1).IsVoter();
    };
    ASSERT_TRUE(world.RunUntil(votes, 10 * kSecond));
    EXPECT_GE(cluster.Count(Situation::kBaseInstalled), 1U);
    EXPECT_LE(cluster.Count(Situation::kBaseInstalled), 2U);
  }
}

TEST(PruningTest, AMajorityGoesOnThoughOneOfItMustInstallFirst) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    PrunedCluster cluster(seed, 2);
    World& world = cluster.world;
    world.Kill(1);
    cluster.Work(kSecond);
    ASSERT_TRUE(cluster.Prunes());
    ASSERT_TRUE(cluster.PassAll(world.disk(1).head().tip + 5, 1));
    const Load load(&world, 4, 100, 10'000);
    world.Kill(world.Leader() == 2 ? 2 : 3);
    world.Start(1);
    const Slot then = world.decided();
    ASSERT_TRUE(world.RunUntil([&] { return world.decided() > then + 10; }, 20 * kSecond));
    EXPECT_GE(cluster.Count(Situation::kBaseInstalled), 1U);
  }
}

}  // namespace
}  // namespace cairn::sim
