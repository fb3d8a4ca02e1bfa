// C4: the chain outranks a majority with a wrong state (core/replica/state_comparison.h).

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/insist.h"
#include "sim/readiness.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

std::uint64_t CountRebuilds(const World& world) {
  return world.situations().count(static_cast<std::size_t>(Situation::kWrongStateFound));
}

bool AreAllStatesRight(const World& world) {
  return std::ranges::all_of(world.ids(), [&](NodeId id) {
    return world.Up(id) && !world.table(id).Get(kStrayRow) &&
           !world.replica(id).comparison().HasDifference();
  });
}

/// Runs `check` on clusters in which all nodes but one, the leader or not, have the same wrong row.
template <typename Check>
void ForEachWrongMajority(const Check& check) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const std::size_t nodes = seed % 2 == 0 ? 3 : 5;
    Scenario cluster(nodes, seed);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    world.EndAllFaults();
    ASSERT_TRUE(cluster.Writes(1, kSecond));
    world.RunFor(10 * kSecond);
    const auto right = static_cast<NodeId>(1 + seed / 2 % nodes);
    world.SpoilMajority(cluster.Except({right}));
    ASSERT_TRUE(cluster.Writes(1, kSecond));  // The digests from before the fault no longer count.
    check(world, right);
    EXPECT_TRUE(world.RunUntil([&] { return AreAllStatesRight(world); }, 20 * kSecond));
    EXPECT_EQ(AllBecomeReady(&world), std::nullopt);
    EXPECT_LE(CountRebuilds(world), 2 * nodes);
  }
}

TEST(WrongMajorityTest, TheMajorityRebuildsIfARebuiltStateStillDiffers) {
  ForEachWrongMajority([](World& world, NodeId right) { world.Compare(right); });
}

TEST(WrongMajorityTest, NoWrongCheckpointBecomesABase) {
  ForEachWrongMajority([](World& world, NodeId /*right*/) {
    const auto prune = [&, slot = world.decided()](NodeId node, const World::OnAnswer& take) {
      return world.Prune(node, slot, take);
    };
    ASSERT_TRUE(Insist(&world, prune, [](Code code) { return code == Code::kOk; }));
    const auto has_base = [&](NodeId id) { return world.disk(id).base() != nullptr; };
    ASSERT_TRUE(
        world.RunUntil([&] { return std::ranges::all_of(world.ids(), has_base); }, 20 * kSecond));
    for (const NodeId id : world.ids()) {
      EXPECT_FALSE(world.disk(id).base()->table.Get(kStrayRow)) << "node " << id;
    }
  });
}

TEST(WrongMajorityTest, ANodeThatKeepsGoingWrongMakesTheOthersRebuildOnlyOnce) {
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  world.EndAllFaults();
  world.RunFor(10 * kSecond);
  ASSERT_TRUE(world.SpoilState(3));
  world.Compare(3);
  const auto keep_spoiling = [&] { return world.SpoilState(3) && CountRebuilds(world) >= 10; };
  ASSERT_TRUE(world.RunUntil(keep_spoiling, 60 * kSecond)) << cluster.Trouble();
  EXPECT_EQ(world.life(1), 2U);
  EXPECT_EQ(world.life(2), 2U);
  EXPECT_TRUE(world.RunUntil([&] { return AreAllStatesRight(world); }, 20 * kSecond));
}

}  // namespace
}  // namespace cairn::sim
