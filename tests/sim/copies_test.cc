// Copies of data directories that run beside their originals, with the addresses mixed up (R7): two
// processes claim to be the same node. This happens when a person copies directories for a trial
// and forgets to change a line of the cluster file. The copies must not hurt the originals,
// whatever they know.

#include <gtest/gtest.h>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

constexpr int kSeeds = 15;

std::vector<Incarnation> Incarnations(const Scenario& s) {
  std::vector<Incarnation> all;
  for (const NodeId id : s.world.ids()) {
    all.push_back(s.world.disk(id).incarnation());
  }
  return all;
}

/// Copies run for two seconds. The originals continue, keep their incarnations, and hold one chain.
void OriginalsOutlive(std::size_t nodes, const std::vector<NodeId>& copied, bool idle,
                      std::uint64_t seed) {
  Scenario s(nodes, seed);
  ASSERT_TRUE(s.Form());
  ASSERT_TRUE(s.Writes(1, kSecond));
  ASSERT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, kSecond));
  const std::vector<Incarnation> before = Incarnations(s);
  s.world.StartCopies(copied);
  for (int i = 0; i < 10; ++i) {
    s.world.RunFor(kSecond / 5);
    if (!idle) {
      EXPECT_TRUE(s.SomeoneWrites(s.world.ids(), kSecond)) << "seed " << seed;
    }
  }
  s.world.StopCopies();
  EXPECT_TRUE(s.SomeoneWrites(s.world.ids(), kSecond)) << "seed " << seed;
  EXPECT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, 5 * kSecond))
      << "seed " << seed << ", trouble: " << s.Trouble();
  EXPECT_EQ(Incarnations(s), before) << "seed " << seed;
  EXPECT_FALSE(s.world.failure()) << s.world.failure().value_or("");
}

// The line of the last node was not changed: the copies talk to the original of that node.
TEST(CopiesTest, ACopiedClusterThatForgotALineDoesNotHurtTheOriginal) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    OriginalsOutlive(3, {1, 2}, false, 600 + seed);
    OriginalsOutlive(5, {1, 2, 3, 4}, false, 700 + seed);
  }
}

// Nothing is committed meanwhile, so the copies know as much as their originals.
TEST(CopiesTest, ACopyThatKnowsAsMuchAsItsOriginalDoesNotHurtIt) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    OriginalsOutlive(3, {1, 2}, true, 800 + seed);
    OriginalsOutlive(5, {1, 2, 3}, true, 900 + seed);
  }
}

TEST(CopiesTest, OneCopiedNodeBesideItsOriginalDoesNotHurtIt) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    OriginalsOutlive(3, {1}, seed % 2 == 0, 1000 + seed);
    OriginalsOutlive(5, {4}, seed % 2 == 0, 1100 + seed);
  }
}

// Both lives of the node are restarted while the copy sends. By then the original has fallen
// silent, and the others accept the next life that they hear if it knows all that they remember.
TEST(CopiesTest, AnOriginalThatWritesOnIsHeededAgainAfterARestartBesideItsCopy) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Scenario s(3, 1200 + seed);
    ASSERT_TRUE(s.Form());
    s.world.StartCopies({1});
    ASSERT_TRUE(s.Writes(2, kSecond));
    ASSERT_TRUE(s.Writes(2, kSecond));
    ASSERT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, kSecond));
    const std::vector<Incarnation> before = Incarnations(s);
    s.world.KillFor(1, kSecond);
    s.world.RunFor(2 * kSecond);
    EXPECT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, 5 * kSecond))
        << "seed " << seed << ", trouble: " << s.Trouble();
    EXPECT_EQ(Incarnations(s), before) << "seed " << seed;
    EXPECT_FALSE(s.world.failure()) << s.world.failure().value_or("");
  }
}

/// Two worlds of one seed have one past. Then each decides other blocks, as a recovered cluster and
/// its old nodes have, and node 1 of the other world takes the place of this world's.
void MeetsAnotherChain(std::uint64_t seed, int writes_here, int writes_there) {
  Scenario here(5, seed);
  Scenario there(5, seed);
  for (Scenario* s : {&here, &there}) {
    ASSERT_TRUE(s->Form());
    ASSERT_TRUE(s->Writes(2, kSecond));
    s->world.RunFor(kSecond);
  }
  ASSERT_TRUE(there.world.LoseDisk(1));
  ASSERT_TRUE(there.world.RunUntil([&] { return there.Settled(); }, 5 * kSecond));
  for (auto [s, writes] : {std::pair(&here, writes_here), std::pair(&there, writes_there)}) {
    for (int i = 0; i < writes; ++i) {
      ASSERT_TRUE(s->Writes(2, kSecond));
    }
    s->world.RunFor(kSecond);
  }
  here.world.StandIn(1, there.world.disk(1));
  for (const NodeId node : {2U, 3U}) {
    if (seed % 2 == 0) {
      here.world.MakeStand(node);
    }
    here.world.RunFor(kSecond);
    EXPECT_TRUE(here.Writes(node, 2 * kSecond)) << "seed " << seed;
  }
  here.world.RunFor(kSecond);
  for (const NodeId node : here.Except({1})) {
    EXPECT_EQ(here.world.replica(node).fencing().LinkTo(1), api::LinkState::kForked)
        << node << ", seed " << seed;
    EXPECT_EQ(here.world.copy(1)->fencing().LinkTo(node), api::LinkState::kForked)
        << node << ", seed " << seed;
  }
  EXPECT_EQ(here.Trouble(), "none");
}

TEST(CopiesTest, ANodeWithAnotherChainIsRefusedAndNamedWhicheverChainIsLonger) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    for (const int writes : {1, 2, 3, 4, 5, 300}) {
      MeetsAnotherChain(1300 + seed, writes, 1);
    }
    MeetsAnotherChain(1300 + seed, 1, 300);
  }
}

/// Node 1 has lost its disk and was readmitted. Returns the disk that it had before.
Disk ReplaceTheDisk(Scenario* s) {
  EXPECT_TRUE(s->Form());
  EXPECT_TRUE(s->Writes(2, kSecond));
  Disk backup = s->world.Backup(1);
  EXPECT_TRUE(s->world.LoseDisk(1));
  EXPECT_TRUE(s->world.RunUntil([&] { return s->Settled(); }, 5 * kSecond));
  EXPECT_TRUE(s->Writes(2, kSecond));
  return backup;
}

TEST(CopiesTest, ARestoredDirectoryWhoseSuccessorIsSilentIsReadmittedAsANewIncarnation) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Scenario s(seed % 2 == 0 ? 3 : 5, 1400 + seed);
    const Disk backup = ReplaceTheDisk(&s);
    s.world.RestoreDisk(1, backup);
    s.world.Start(1);
    EXPECT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, 8 * kSecond)) << "seed " << seed;
    EXPECT_NE(s.world.disk(1).incarnation(), backup.incarnation());
    EXPECT_TRUE(s.Writes(1, kSecond)) << "seed " << seed;
    EXPECT_EQ(s.Trouble(), "none");
  }
}

TEST(CopiesTest, ReadmissionsOfAllNodesInTheirOrderAreNoRecovery) {
  Scenario s(3, 1450);
  const Disk backup = ReplaceTheDisk(&s);
  for (const NodeId node : {2U, 3U}) {
    s.world.RunFor(kSecond);
    ASSERT_TRUE(s.world.LoseDisk(node));
    ASSERT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, 5 * kSecond));
    ASSERT_TRUE(s.Writes(1, kSecond));
  }
  s.world.RunFor(kSecond);
  s.world.RestoreDisk(1, backup);
  s.world.Start(1);
  EXPECT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, 8 * kSecond)) << s.Trouble();
}

TEST(CopiesTest, ARestoredDirectoryWaitsWhileItsSuccessorIsHeard) {
  Scenario s(3, 1500);
  const Disk backup = ReplaceTheDisk(&s);
  s.world.StandIn(1, backup);
  s.world.Start(1);
  s.world.RunFor(10 * kSecond);
  ASSERT_NE(s.world.copy(1), nullptr);
  s.world.Kill(1);
  EXPECT_TRUE(s.world.RunUntil([&] { return s.world.copy(1) == nullptr; }, 8 * kSecond))
      << "it ends in order to begin anew";
}

}  // namespace
}  // namespace cairn::sim
