// A leader raises an older cluster to the floor unasked (core/replica/upgrade.h).

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "sim/scenario.h"
#include "sim/tenant.h"

namespace cairn::sim {
namespace {

/// Three nodes of an older release, in a cluster of that version.
class OldCluster : public Scenario {
 public:
  OldCluster(ClusterVersion version, std::uint64_t seed, Release release = Release::kPrevious)
      : Scenario(OptionsOf(version, seed, release)) {
    EXPECT_TRUE(Form() && Writes(1, kSecond));
    EXPECT_TRUE(Reaches(version));
  }

  void Install(const std::vector<NodeId>& nodes, Release release) {
    for (const NodeId node : nodes) {
      world.Install(node, release, 10'000);
    }
  }
  /// Runs until all nodes have applied this version.
  bool Reaches(ClusterVersion version) {
    const auto has_it = [&](NodeId id) { return world.machine(id).version() == version; };
    return world.RunUntil([&] { return Settled() && std::ranges::all_of(world.ids(), has_it); },
                          5 * kSecond);
  }
  bool Reads(NodeId node) {
    const auto found = std::make_shared<bool>(false);
    world.Read(node, "k1",
               [found](const api::Answer& answer) { *found = answer.code == Code::kOk; });
    return world.RunUntil([&] { return *found; }, 5 * kSecond);
  }

 private:
  static WorldOptions OptionsOf(ClusterVersion version, std::uint64_t seed, Release release) {
    WorldOptions options = SeededOptions(3, seed);
    options.old_nodes = ~0U;
    options.old_release = release;
    options.old_version = version;
    return options;
  }
};

TEST(FloorTest, TheFirstNewLeaderRaisesTheClusterAndTheNodesCanGoBack) {
  for (ClusterVersion version = kFirstVersion; version < kFloorVersion; ++version) {
    SCOPED_TRACE(version);
    OldCluster s(version, version);
    const NodeId leader = s.world.Leader();
    for (const NodeId follower : s.Except({leader})) {
      s.Install({follower}, Release::kPresent);
      s.world.RunFor(kSecond);
      ASSERT_TRUE(s.Writes(follower, 5 * kSecond));
    }
    ASSERT_TRUE(s.Reaches(version)) << "a follower raises nothing";

    s.world.Terminate(leader, 100'000);
    ASSERT_TRUE(s.Writes(s.Except({leader}).front(), 5 * kSecond));
    ASSERT_TRUE(s.Reaches(kFloorVersion)) << s.Trouble();
    EXPECT_NE(s.world.machine(leader).members().changed_slot, 0U);

    s.Install(s.world.ids(), Release::kPrevious);
    s.world.RunFor(kSecond);
    EXPECT_TRUE(s.Writes(leader, 5 * kSecond));
    EXPECT_EQ(s.Trouble(), "none");
  }
}

TEST(FloorTest, WritesThatWaitForTheFirstNewLeaderFollowTheRaise) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    OldCluster s(kFirstVersion, seed);
    s.Install(s.world.ids(), Release::kPresent);
    s.world.RunFor(20'000);
    ASSERT_TRUE(s.SomeoneWrites(s.world.ids(), 5 * kSecond)) << s.Trouble();
    EXPECT_EQ(s.world.machine(s.world.Leader()).version(), kFloorVersion);
  }
}

TEST(FloorTest, TheRaiseUsesTheReserveOfFullDisks) {
  OldCluster s(kSecondVersion, 1);
  for (const NodeId node : s.world.ids()) {
    s.world.FillDisk(node, 3600 * kSecond);
  }
  s.Install(s.world.ids(), Release::kPresent);
  EXPECT_TRUE(s.Reaches(kFloorVersion)) << s.Trouble();
  EXPECT_TRUE(s.Reads(1));
}

TEST(FloorTest, WithoutAReserveReadsGoOnAndTheRaiseWaitsForSpace) {
  OldCluster s(kSecondVersion, 1);
  s.world.RunFor(2 * kSecond);  // All nodes store that their blocks are decided.
  const NodeId roomy = 1;
  for (const NodeId node : s.Except({roomy})) {
    s.world.FillDisk(node, 3600 * kSecond, /*reserve=*/0);
  }
  s.Install(s.world.ids(), Release::kPresent);
  for (int election = 0; election < 2; ++election) {
    s.world.RunFor(2 * kSecond);
    ASSERT_TRUE(s.Reads(roomy)) << s.Words(roomy);
    s.world.MakeStand(roomy);
  }
  ASSERT_TRUE(s.Reaches(kSecondVersion));
  s.world.EndAllFaults();
  EXPECT_TRUE(s.Reaches(kFloorVersion)) << s.Trouble();
}

TEST(FloorTest, ALeaseOfTheFirstVersionOutlastsTheRaiseAndThenEnds) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    OldCluster s(kFirstVersion, seed);
    Tenant tenant(&s.world, seed);
    tenant.Grant(1, 4);
    s.world.RunFor(3 * kSecond);
    ASSERT_TRUE(tenant.Holds());
    const NodeId leader = s.world.Leader();
    tenant.KeepAlive(leader);  // The world fails if the lease ends within four seconds from now.
    s.world.RunFor(100'000);
    s.Install(s.Except({leader}), Release::kPresent);
    s.world.RunFor(kSecond);
    s.world.Terminate(leader, 100'000);
    ASSERT_TRUE(s.Reaches(kFloorVersion)) << s.Trouble();
    s.world.MakeStand(leader);  // This node has counted the lease's age by the old rules.
    EXPECT_TRUE(s.world.RunUntil([&] { return tenant.Ended(); }, 10 * kSecond));
    EXPECT_GE(s.world.now(), tenant.lives_until());
    EXPECT_EQ(s.Trouble(), "none");
  }
}

TEST(FloorTest, NewNodesIgnoreAReleaseBelowTheFloorAndTakeOverAsAMajority) {
  OldCluster s(kFourthVersion, 1, Release::kVersion4);
  s.Install({1}, Release::kPresent);
  s.world.RunFor(2 * kSecond);
  s.world.MakeStand(1);
  s.world.RunFor(2 * kSecond);
  ASSERT_TRUE(s.Writes(2, 5 * kSecond)) << s.Trouble();
  EXPECT_FALSE(s.world.replica(1).Hears(2));
  EXPECT_EQ(s.world.disk(1).version(), kFourthVersion) << "the way back is still open";
  const Revision written = s.world.machine(s.world.Leader()).revision();

  s.Install({2}, Release::kPresent);
  ASSERT_TRUE(s.Writes(1, 10 * kSecond)) << s.Trouble();
  EXPECT_EQ(s.world.disk(1).version(), kFloorVersion);
  s.Install({3}, Release::kPresent);
  ASSERT_TRUE(s.Reaches(kFloorVersion)) << s.Trouble();
  EXPECT_EQ(s.world.machine(3).revision(), written + 1);
}

}  // namespace
}  // namespace cairn::sim
