// Nodes that lack something for their replay (core/replica/transfer/startup_transfer.h).

#include <gtest/gtest.h>

#include "sim/damaged_starts.h"
#include "sim/pruned_cluster.h"

namespace cairn::sim {
namespace {

class StartupTest : public ::testing::Test {
 protected:
  StartupTest() { cluster.Work(200'000); }

  /// Prunes until all nodes but `spared` have a base above the present slot.
  void Prune(NodeId spared = 0) {
    const Slot slot = world.decided();
    ASSERT_TRUE(cluster.Prunes());
    ASSERT_TRUE(cluster.PassAll(slot, spared));
  }
  /// Cuts the leader off, and lets it append blocks that no other node has. Returns its id.
  NodeId LeaveUndecidedBlocks(Sequence count) {
    const NodeId leader = world.Leader();
    cluster.Isolate(leader);
    for (Sequence i = 1; i <= count; ++i) {
      const Request request{.client = 900 + i,
                            .sequence = 1,
                            .first_open = 1,
                            .session_base = world.decided(),
                            .key = "lost"};
      EXPECT_TRUE(world.Write(leader, request, [](const api::Answer&) {}));
      world.RunFor(5'000);
    }
    EXPECT_GE(world.disk(leader).head().tip, world.decided() + count);
    world.Kill(leader);
    world.Heal();
    return leader;
  }
  /// Starts the node, which must need its peers, and waits until all nodes vote.
  void Recover(NodeId id) {
    world.Start(id);
    EXPECT_TRUE(world.IsStarting(id));
    EXPECT_TRUE(world.RunUntil([&] { return world.Converged(); }, 20 * kSecond));
  }

  PrunedCluster cluster{1, 3, 32};
  World& world = cluster.world;
};

TEST_F(StartupTest, ABlockThatTheReplayNeedsIsFetchedFirst) {
  const Incarnation before = world.disk(3).incarnation();
  world.DamageDisk(3).Rot(2);
  Recover(3);
  EXPECT_EQ(cluster.Count(Situation::kRepairedBeforeReplay), 1U);
  EXPECT_EQ(world.disk(3).incarnation(), before);
}

TEST_F(StartupTest, ABaseIsRepairedWhateverItsFileLacks) {
  Prune();
  world.DamageDisk(3).RotPart(1);
  Recover(3);
  world.DamageDisk(3).DamageBaseFile(Disk::BaseFile::kMissing);
  Recover(3);
  world.DamageDisk(3).DamageBaseFile(Disk::BaseFile::kIndexRotten);
  world.DamageDisk(3).RotPart(0);
  Recover(3);
  EXPECT_EQ(cluster.Count(Situation::kRepairedBeforeReplay), 3U);
  EXPECT_EQ(cluster.Count(Situation::kPartMended), 2U) << "a file that exists keeps its good parts";
}

TEST_F(StartupTest, NodesThatAreAllDamagedRepairEachOther) {
  Prune();
  cluster.Work(200'000);
  for (std::uint64_t round = 1; round <= 10; ++round) {
    ASSERT_EQ(AllStartDamaged(&world), std::nullopt);
    EXPECT_EQ(cluster.Count(Situation::kRepairedBeforeReplay), 3 * round);
  }
  EXPECT_GT(cluster.Count(Situation::kPartMended), 0U);
}

TEST_F(StartupTest, ALaterBaseReplacesAPrunedBlockAndTheBlocksThatContradictIt) {
  const NodeId id = LeaveUndecidedBlocks(20);
  world.DamageDisk(id).Rot(2);
  Prune(id);
  ASSERT_LT(world.disk(id % 3 + 1).base_slot(), world.disk(id).head().tip);
  Recover(id);
  EXPECT_EQ(cluster.Count(Situation::kBaseInstalledBeforeReplay), 1U);
}

TEST_F(StartupTest, ALostUndecidedBlockCostsTheIncarnationOnlyBesideAWorkingMajority) {
  const NodeId id = LeaveUndecidedBlocks(1);
  const Incarnation before = world.disk(id).incarnation();
  world.DamageDisk(id).Rot(world.disk(id).head().tip);
  world.Kill(id % 3 + 1);
  world.RunFor(2 * kSecond);
  world.Start(id);
  world.RunFor(20 * kSecond);
  EXPECT_EQ(world.disk(id).incarnation(), before);
  world.Start(id % 3 + 1);
  Recover(id);
  EXPECT_NE(world.disk(id).incarnation(), before);
}

// The restarted node must be the leader: its requests must not make its last heartbeat count again
// (mutants/restarted-node-keeps-its-role.patch).
TEST_F(StartupTest, ANodeThatFetchesBlocksIsNoPartOfAMajority) {
  const NodeId id = world.Leader();
  const NodeId survivor = id % 3 + 1;
  const auto has_quorum = [&] { return world.replica(survivor).Report().quorum; };
  ASSERT_TRUE(has_quorum());
  world.Kill(survivor % 3 + 1);
  world.DamageDisk(id).Rot(2);
  world.LoseWhere([](NodeId, const replica::Outbound& sent) {
    return std::holds_alternative<paxos::Blocks>(sent.message);
  });
  world.Start(id);
  world.RunFor(2 * kSecond);
  EXPECT_FALSE(world.RunUntil(has_quorum, 10 * kSecond));
  EXPECT_TRUE(world.IsStarting(id));
}

TEST_F(StartupTest, AnOldCopyThatNoPeerAnswersGivesUp) {
  const Disk old = world.Backup(3);
  cluster.Work(200'000);
  world.RestoreDisk(3, old);
  world.DamageDisk(3).Rot(2);
  Recover(3);
  EXPECT_EQ(cluster.Count(Situation::kGaveUpBeforeReplay), 1U);
}

TEST_F(StartupTest, AnOldCopyInstallsNoBaseWhileAPeerAccusesIt) {
  const Disk old = world.Backup(3);
  cluster.Work(200'000);
  Prune();
  world.RestoreDisk(3, old);
  world.DamageDisk(3).Rot(2);
  world.KillFor(2, 0);  // Node 2 forgets the later commits of node 3, and so serves it.
  world.RunFor(2 * kSecond);
  world.Start(3);
  const Slot base = world.disk(2).base_slot();
  ASSERT_TRUE(world.RunUntil([&] { return world.disk(3).FileAt(base) != nullptr; }, 3 * kSecond));
  Recover(3);
  EXPECT_EQ(cluster.Count(Situation::kBaseInstalledBeforeReplay), 0U);
  EXPECT_EQ(cluster.Count(Situation::kGaveUpBeforeReplay), 1U);
}

}  // namespace
}  // namespace cairn::sim
