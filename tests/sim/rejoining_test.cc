// What operators are told about a node that comes back: with an empty disk, or with a new binary.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "client/membership_view.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

/// What `cairn member list` concludes if these nodes answer it.
client::MembershipView RollFrom(const World& world, const std::vector<NodeId>& answering) {
  std::vector<client::NodeReport> reports;
  for (const NodeId node : answering) {
    if (world.Up(node)) {
      api::StatusReport report;
      report.replica = world.replica(node).Report();
      report.members = world.replica(node).ReportMembers();
      report.incarnation = world.disk(node).incarnation();
      reports.emplace_back().node = node;
      reports.back().report = std::move(report);
    }
  }
  return client::BuildMembershipView(reports);
}

/// Whether any node, or a client that reaches all nodes or only one, counts the vote of the wiped node.
bool IsReportedAsVoter(const World& world, NodeId wiped) {
  const Incarnation incarnation = world.disk(wiped).incarnation();
  const auto counts = [&](const client::MembershipView& roll) {
    const client::MemberState* const state = roll.Find(wiped);
    return state != nullptr && state->is_active_voter && state->member.incarnation == incarnation;
  };
  return counts(RollFrom(world, world.ids())) || std::ranges::any_of(world.ids(), [&](NodeId node) {
           return world.Up(node) && (world.replica(node).ConfirmedVoters()[wiped] == incarnation ||
                                     counts(RollFrom(world, {node})));
         });
}

TEST(RejoiningTest, OnceAVoteIsReportedTheClusterCanLoseTheNextDisks) {
  for (std::uint64_t seed = 1; seed <= 16; ++seed) {
    SCOPED_TRACE(seed);
    WorldOptions options = SeededOptions(seed % 4 == 0 ? 5 : 3, seed);
    options.old_nodes = seed % 3 == 0 ? ~0U : 0;
    options.old_version = kThirdVersion;
    Scenario s(options);
    ASSERT_TRUE(s.Form());
    ASSERT_TRUE(s.Writes(1, kSecond));
    s.world.RunFor(kSecond);
    const NodeId leader = s.world.Leader();
    const NodeId wiped = s.Except({leader}).front();
    ASSERT_TRUE(s.world.LoseDisk(wiped));
    ASSERT_TRUE(s.world.RunUntil([&] { return IsReportedAsVoter(s.world, wiped); }, 10 * kSecond));

    std::vector<NodeId> lost = {seed % 5 == 0 ? s.Except({leader, wiped}).front() : leader};
    if (options.nodes == 5) {
      lost.push_back(s.Except({leader, wiped}).back());
    }
    // Messages that are under way get lost, too.
    s.Split({s.Except(lost)});
    for (const NodeId node : lost) {
      s.world.Kill(node);
    }
    EXPECT_TRUE(s.Writes(wiped, 5 * kSecond)) << s.Words(wiped);
    EXPECT_EQ(s.Trouble(), "none");
  }
}

TEST(RejoiningTest, AnUpgradeRightAfterTheLastRestartIsNotRefusedAsTooOld) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    WorldOptions options = SeededOptions(3, seed);
    options.old_nodes = ~0U;
    options.old_release = Release::kVersion4;
    Scenario s(options);
    ASSERT_TRUE(s.Form());
    const NodeId leader = s.world.Leader();
    const NodeId last = seed % 2 == 0 ? leader : s.Except({leader}).front();
    for (const NodeId node : s.Except({last})) {
      s.world.Install(node, Release::kPrevious, 10'000);
      s.world.RunFor(2 * kSecond);
    }
    s.world.Install(last, Release::kPrevious, 10'000);
    s.world.RunFor(20'000);

    const auto answer = std::make_shared<std::optional<api::Answer>>();
    for (int tries = 0; tries < 20 && (!*answer || (*answer)->code == Code::kUnavailable);
         ++tries) {
      answer->reset();
      ASSERT_TRUE(s.world.Upgrade(s.Except({last}).front(), kFifthVersion, 0,
                                  [answer](const api::Answer& given) { *answer = given; }));
      ASSERT_TRUE(s.world.RunUntil([&] { return answer->has_value(); }, 5 * kSecond));
      s.world.RunFor(20'000);
    }
    EXPECT_EQ((*answer)->code, Code::kOk) << (*answer)->message;
    EXPECT_EQ(s.Trouble(), "none");
  }
}

}  // namespace
}  // namespace cairn::sim
