// Runs the oracle of readiness.h over the product of faults, directions and roles.

#include "sim/readiness.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

using Links = std::set<std::pair<NodeId, NodeId>>;

/// Exceeds the observation, so that the fault does not change during it.
constexpr Micros kFaultTime = 45 * kSecond;

struct Target {
  std::string name;
  std::vector<NodeId> nodes;
};

std::vector<Target> TargetsOf(const Scenario& cluster) {
  const NodeId leader = cluster.world.Leader();
  std::vector<NodeId> followers = cluster.Except({leader});
  std::vector<NodeId> majority = followers;
  majority.resize(QuorumOf(cluster.world.ids().size()));
  return {{"the leader", {leader}},
          {"a follower", {followers.front()}},
          {"a majority of followers", majority},
          {"all nodes", cluster.world.ids()}};
}

std::size_t CountReady(const World& world) {
  return static_cast<std::size_t>(std::ranges::count_if(
      world.ids(), [&](NodeId node) { return world.WhyNotReady(node).empty(); }));
}

/// Observes a new cluster under the fault, and then without it.
void ObserveFault(std::size_t nodes, std::size_t target,
                  const std::function<void(World&, const Target&)>& inject,
                  bool replaces_leader = true) {
  Scenario cluster(nodes, nodes + target);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  ReadinessOracle oracle(&world);
  ASSERT_TRUE(oracle.Write(1));
  ASSERT_EQ(AllBecomeReady(&world), std::nullopt);
  const NodeId leader = world.Leader();
  const Target hit = TargetsOf(cluster).at(target);
  SCOPED_TRACE(hit.name + " of " + std::to_string(nodes));
  inject(world, hit);
  EXPECT_EQ(oracle.Observe(), std::nullopt);
  if (hit.nodes.size() == 1 && (replaces_leader || hit.nodes.front() != leader)) {
    EXPECT_GE(CountReady(world), QuorumOf(nodes)) << "the sound majority stays ready";
  }
  world.EndAllFaults();
  world.RunFor(kFaultTime / 2);
  EXPECT_EQ(AllBecomeReady(&world), std::nullopt);
}

std::map<std::string, std::function<void(World&, const Links&)>> LinkFaults() {
  return {{"TotalLoss",
           [](World& world, const Links& links) {
             world.LoseWhere([links](NodeId from, const replica::Outbound& message) {
               return links.contains({from, message.to});
             });
           }},
          {"LossOfLargePackets",
           [](World& world, const Links& links) {
             for (const auto& [from, to] : links) {
               world.Choke(from, to);
             }
           }},
          {"ShortDelay",
           [](World& world, const Links& links) {
             for (const auto& [from, to] : links) {
               world.Delay(from, to, kSecond / 5);
             }
           }},
          // The delay grows slowly, because the silence of a sudden delay would count as an outage.
          {"LongDelay", [](World& world, const Links& links) {
             for (Micros delay = 0; delay <= 12 * kSecond; delay += kSecond / 20) {
               for (const auto& [from, to] : links) {
                 world.Delay(from, to, delay);
               }
               world.RunFor(kSecond / 10);
             }
           }}};
}

std::map<std::string, std::function<void(World&, NodeId)>> DiskFaults() {
  return {
      {"StalledSync", [](World& world, NodeId node) { world.SlowDisk(node, kFaultTime, kSecond); }},
      {"StalledFlush", [](World& world, NodeId node) { world.DelayLedgerFlush(node, kFaultTime); }},
      {"StalledState", [](World& world, NodeId node) { world.DelayStateWriter(node, kFaultTime); }},
      {"LostFiles", [](World& world, NodeId node) { world.LoseFiles(node, kFaultTime); }},
      {"Full", [](World& world, NodeId node) { world.FillDisk(node, kFaultTime); }},
      {"FullWithoutReserve",
       [](World& world, NodeId node) { world.FillDisk(node, kFaultTime, 0); }}};
}

template <typename Faults>
auto NamesOf(const Faults& faults) {
  std::vector<std::string> names;
  std::ranges::transform(faults, std::back_inserter(names), [](auto& each) { return each.first; });
  return ::testing::ValuesIn(names);
}

class LinkReadinessTest : public ::testing::TestWithParam<std::tuple<std::string, std::string>> {};

TEST_P(LinkReadinessTest, AReadyNodeServes) {
  const auto inject = [](World& world, const Target& target) {
    const auto& [fault, direction] = GetParam();
    Links links;
    for (const NodeId node : target.nodes) {
      for (const NodeId other : world.ids()) {
        if (direction != "Out") {
          links.emplace(other, node);
        }
        if (direction != "In") {
          links.emplace(node, other);
        }
      }
    }
    LinkFaults().at(fault)(world, links);
  };
  for (const std::size_t nodes : {3U, 5U}) {
    for (std::size_t target = 0; target < 4; ++target) {
      // A leader whose heartbeats keep arriving stays, however late they are.
      ObserveFault(nodes, target, inject, std::get<0>(GetParam()) != "LongDelay");
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Product, LinkReadinessTest,
                         ::testing::Combine(NamesOf(LinkFaults()),
                                            ::testing::Values("In", "Out", "Both")),
                         [](const auto& each) {
                           return std::get<0>(each.param) + std::get<1>(each.param);
                         });

class DiskReadinessTest : public ::testing::TestWithParam<std::string> {};

TEST_P(DiskReadinessTest, AReadyNodeServes) {
  const auto inject = [](World& world, const Target& target) {
    for (const NodeId node : target.nodes) {
      DiskFaults().at(GetParam())(world, node);
    }
  };
  for (const std::size_t nodes : {3U, 5U}) {
    for (std::size_t target = 0; target < 4; ++target) {
      ObserveFault(nodes, target, inject);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Product, DiskReadinessTest, NamesOf(DiskFaults()),
                         [](const auto& each) { return each.param; });

TEST(ReadinessOracleTest, SoundNodesStayReadyAndServe) {
  Scenario cluster(5, 1);
  ASSERT_TRUE(cluster.Form());
  ASSERT_EQ(AllBecomeReady(&cluster.world), std::nullopt);
  EXPECT_FALSE(cluster.world.RunUntil([&] { return CountReady(cluster.world) < 5; }, kFaultTime));
  EXPECT_EQ(ReadinessOracle(&cluster.world).Observe(), std::nullopt);
  EXPECT_EQ(CountReady(cluster.world), 5U);
}

/// Three nodes, and copies of their directories that were made one after the other.
class OldCopies {
 public:
  /// Node 3 has the newest copy, which is `lead` blocks ahead of the copy before it.
  OldCopies(std::uint64_t seed, int lead) : cluster(3, seed) {
    EXPECT_TRUE(cluster.Form());
    for (const NodeId node : world.ids()) {
      Write(1, node == 3 ? lead : 1);
      copies.emplace(node, world.Backup(node));
    }
    Write(1, 1);
  }

  /// Also waits until the nodes have stored the decisions.
  void Write(NodeId node, int count) {
    for (int i = 0; i < count; ++i) {
      EXPECT_TRUE(oracle.Write(node));
    }
    world.RunFor(2 * kSecond);
  }

  Scenario cluster;
  World& world = cluster.world;
  ReadinessOracle oracle{&world};
  std::map<NodeId, Disk> copies;
};

TEST(OldCopyReadinessTest, OneNodeOnItsOldCopyRejoins) {
  for (const NodeId node : {1U, 2U, 3U}) {
    OldCopies old(node, 2);
    old.world.RestoreDisk(node, old.copies.at(node));
    old.world.Start(node);
    EXPECT_EQ(old.oracle.Observe(), std::nullopt) << "node " << node;
    EXPECT_EQ(AllBecomeReady(&old.world), std::nullopt) << "node " << node;
  }
}

bool RefusesWatch(World& world, NodeId node) {
  const auto is_refused = std::make_shared<bool>(false);
  const api::RangeCall watch{.stale = true, .view = api::View::kChanges};
  world.Call(node, {.address = {}, .body = watch}, [is_refused](const api::ReplyBody& reply) {
    *is_refused = std::holds_alternative<api::Answer>(reply);
  });
  return world.RunUntil([&] { return *is_refused; }, kSecond);
}

/// The parameters: how far the late node's copy is ahead, the writes before it starts, and the node
/// that stops before it starts (0 for none).
class AllOldCopiesTest : public ::testing::TestWithParam<std::tuple<int, int, NodeId>> {};

TEST_P(AllOldCopiesTest, NoNodeServesAnotherChain) {
  const auto [lead, writes, stopped] = GetParam();
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    OldCopies old(seed, lead);
    World& world = old.world;
    world.RestoreAllDisks(old.copies);
    old.oracle.ForgetWrites();
    world.Start(1);
    world.Start(2);
    old.Write(1, writes);
    if (stopped != 0) {
      world.Kill(stopped);
    }
    world.Start(3);
    if (seed == 3) {
      world.MakeStand(3);
    }
    EXPECT_EQ(old.oracle.Observe(), std::nullopt);
    if (writes > 0) {
      EXPECT_NE(world.WhyNotReady(3), "");
      EXPECT_TRUE(RefusesWatch(world, 3));
    }
    if (stopped == 0) {
      EXPECT_GE(CountReady(world), 2U);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Product, AllOldCopiesTest,
                         ::testing::Combine(::testing::Values(1, 3, 300),
                                            ::testing::Values(0, 1, 3, 300),
                                            ::testing::Values(0U, 1U, 2U)));

}  // namespace
}  // namespace cairn::sim
