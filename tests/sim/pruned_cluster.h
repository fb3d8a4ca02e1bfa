#pragma once
// A scenario in which an admin prunes.

#include <gtest/gtest.h>

#include <algorithm>

#include "api/compaction.h"
#include "sim/insist.h"
#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {

/// A formed cluster of three nodes, in which nothing fails by chance.
class PrunedCluster : public Scenario {
 public:
  explicit PrunedCluster(std::uint64_t seed, std::size_t padding = 0,
                         std::size_t slots_in_flight = WorldOptions().slots_in_flight)
      : Scenario(Options(seed, padding, slots_in_flight)) {
    EXPECT_TRUE(Form());
    world.EndAllFaults();
  }
  ~PrunedCluster() { EXPECT_EQ(world.failure(), std::nullopt); }
  PrunedCluster(const PrunedCluster&) = delete;
  PrunedCluster& operator=(const PrunedCluster&) = delete;

  bool Succeeds(const AskAtNode& ask) {
    return Insist(&world, ask, [](Code code) { return code == Code::kOk; }).has_value();
  }
  bool Retains(const RetentionPolicy& policy) {
    return Succeeds(
        [&](NodeId node, const World::OnAnswer& take) { return world.Retain(node, policy, take); });
  }
  bool Prunes() {
    return Succeeds([&, slot = world.decided()](NodeId node, const World::OnAnswer& take) {
      return world.Prune(node, slot, take);
    });
  }
  bool Compacts(Revision revision) {
    const Request request{.client = revision,
                          .sequence = 1,
                          .first_open = 1,
                          .session_base = world.decided(),
                          .op = Op::kCompact,
                          .value = api::EncodeCompaction(revision)};
    return Succeeds(
        [&](NodeId node, const World::OnAnswer& take) { return world.Write(node, request, take); });
  }
  /// Writes for a while, and lets the cluster come to rest.
  void Work(Micros duration) {
    {
      const Load load(&world, 2, 100, 10'000);
      world.RunFor(duration);
    }
    world.RunFor(kSecond);
  }
  /// Runs until all nodes but `spared` have a base above the slot.
  bool PassAll(Slot slot, NodeId spared = 0) {
    const auto has_pruned = [&](NodeId id) {
      return id == spared || world.disk(id).base_slot() > slot;
    };
    return world.RunUntil([&] { return std::ranges::all_of(world.ids(), has_pruned); },
                          10 * kSecond);
  }
  [[nodiscard]] std::uint64_t Count(Situation situation) const {
    return world.situations().count(static_cast<std::size_t>(situation));
  }

 private:
  static WorldOptions Options(std::uint64_t seed, std::size_t padding,
                              std::size_t slots_in_flight) {
    WorldOptions options = SeededOptions(3, seed);
    options.padding = padding;
    options.recent_blocks = 3;
    options.slots_in_flight = slots_in_flight;
    return options;
  }
};

}  // namespace cairn::sim
