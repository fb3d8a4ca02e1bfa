// R8 on links that carry heartbeats but no blocks.

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

constexpr Micros kGivesWay = 30 * kSecond;

/// Submits one write, and does not wait for the answer.
void PutValueOf(World& world, NodeId node, std::size_t bytes) {
  const Request request{.client = 77 + world.now(),
                        .sequence = 1,
                        .first_open = 1,
                        .key = "large",
                        .value = std::string(bytes, 'x')};
  world.Write(node, request, [](const api::Answer& /*answer*/) {});
}

/// Chokes the leader's port, and writes a block that can't pass it. Returns that node.
NodeId ChokeLeader(World& world) {
  const NodeId leader = world.Leader();
  world.ChokePort(leader);
  PutValueOf(world, leader, 3'000);
  return leader;
}

bool IsReplaced(World& world, NodeId old) {
  return world.RunUntil([&] { return world.Leader() != 0 && world.Leader() != old; }, kGivesWay);
}

bool ReportsStuckLink(const Scenario& cluster, NodeId node) {
  return !cluster.world.replica(node).Report().quorum &&
         cluster.Words(node).find("do not arrive") != std::string::npos;
}

api::Answer AskToLead(World& world, NodeId at, NodeId successor) {
  const auto answer = std::make_shared<std::optional<api::Answer>>();
  world.Manage(at, {.node = successor}, [answer](const api::Answer& given) { *answer = given; });
  world.RunUntil([&] { return answer->has_value(); }, 5 * kSecond);
  return answer->value_or(api::AnswerFromStatus(Status::Other("no answer")));
}

TEST(StuckLinksTest, ALeaderWhoseBlocksDoNotArriveGivesWayUntilItsLinkIsRepaired) {
  for (const std::size_t nodes : {3U, 5U}) {
    Scenario cluster(nodes, nodes);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    const NodeId choked = ChokeLeader(world);
    const std::vector<NodeId> sound = cluster.Except({choked});
    EXPECT_NE(AskToLead(world, choked, sound[0]).message.find("newest blocks"), std::string::npos);
    ASSERT_TRUE(IsReplaced(world, choked));
    EXPECT_TRUE(cluster.Writes(sound[0], kSecond));
    EXPECT_TRUE(cluster.IsQuietFor(10 * kSecond));
    EXPECT_TRUE(ReportsStuckLink(cluster, choked)) << cluster.Words(choked);
    EXPECT_TRUE(world.replica(sound[0]).Report().quorum);
    EXPECT_NE(AskToLead(world, sound[0], choked).message.find("do not arrive"), std::string::npos);

    world.RepairChokedLinks();
    EXPECT_TRUE(cluster.IsQuietFor(5 * kSecond));
    EXPECT_TRUE(world.replica(choked).Report().quorum) << cluster.Words(choked);
    EXPECT_EQ(AskToLead(world, sound[0], choked).code, Code::kOk);
    EXPECT_EQ(world.Leader(), choked);
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

TEST(StuckLinksTest, ADeposedLeaderDoesNotLeadAgainWhileAllNodesRestartInTurn) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Scenario cluster(3, seed);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    const NodeId choked = ChokeLeader(world);
    ASSERT_TRUE(IsReplaced(world, choked));
    const auto leads_again = [&] { return world.Up(choked) && world.replica(choked).leading(); };
    EXPECT_FALSE(world.RunUntil(leads_again, 6 * kSecond));
    for (const NodeId node : {1U, 2U, 3U, 1U, 2U, 3U}) {
      world.KillFor(node, kSecond);
      EXPECT_FALSE(world.RunUntil(leads_again, 2 * kSecond)) << "seed " << seed;
    }
    EXPECT_TRUE(cluster.SomeoneWrites(cluster.Except({choked}), kGivesWay));
    EXPECT_FALSE(world.replica(choked).Report().quorum);
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

TEST(StuckLinksTest, ALeaderThatHearsOnlyTheFollowerBehindAStuckLinkGivesWay) {
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  const std::vector<NodeId> others = cluster.Except({leader});
  world.CutBoth(leader, others[0]);
  world.Choke(leader, others[1]);
  PutValueOf(world, leader, 3'000);
  ASSERT_TRUE(IsReplaced(world, leader));
  EXPECT_TRUE(cluster.SomeoneWrites(others, kSecond));
  EXPECT_EQ(cluster.Trouble(), "none");
}

TEST(StuckLinksTest, AFollowerBehindAStuckLinkIsReportedAndDeposesNobody) {
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  const NodeId choked = cluster.Except({leader}).front();
  world.ChokePort(choked);
  PutValueOf(world, leader, 3'000);
  EXPECT_TRUE(cluster.IsQuietFor(15 * kSecond));
  EXPECT_TRUE(ReportsStuckLink(cluster, choked)) << cluster.Words(choked);
  EXPECT_FALSE(world.replica(choked).Learns());
  EXPECT_EQ(world.Leader(), leader);
  EXPECT_NE(AskToLead(world, leader, choked).message.find("do not arrive"), std::string::npos);

  world.RepairChokedLinks();
  EXPECT_TRUE(cluster.IsQuietFor(5 * kSecond));
  EXPECT_TRUE(cluster.Settled());
  EXPECT_TRUE(world.replica(choked).Report().quorum);
  EXPECT_EQ(cluster.Trouble(), "none");
}

TEST(StuckLinksTest, AFollowerWhoseLargeRequestsAreLostIsReported) {
  for (const std::size_t bytes : {3'000U, 30'000U}) {
    Scenario cluster(3, 1);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    const NodeId choked = cluster.Except({world.Leader()}).front();
    world.ChokePort(choked);
    PutValueOf(world, choked, bytes);
    EXPECT_TRUE(cluster.IsQuietFor(25 * kSecond));
    EXPECT_TRUE(ReportsStuckLink(cluster, choked)) << cluster.Words(choked);
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

TEST(StuckLinksTest, AnIdleLinkIsTestedAlsoAfterALongOutage) {
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  const NodeId follower = cluster.Except({leader}).front();
  for (int round = 0; round < 2; ++round) {
    world.Choke(follower, leader);
    world.RunFor(25 * kSecond);
    EXPECT_NE(world.WhyNotReady(follower), "") << "round " << round;
    EXPECT_EQ(world.WhyNotReady(leader), "");
    world.KillFor(follower, 60 * kSecond);
    world.RepairChokedLinks();
    world.RunFor(65 * kSecond);
    EXPECT_EQ(world.WhyNotReady(follower), "");
  }
  EXPECT_EQ(cluster.Trouble(), "none");
}

TEST(StuckLinksTest, ALeaderThatNobodyCanReplaceReportsTheLinkAndKeepsServingReads) {
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  world.Kill(cluster.Except({world.Leader()}).front());
  const NodeId leader = ChokeLeader(world);
  EXPECT_TRUE(cluster.IsQuietFor(15 * kSecond));
  EXPECT_TRUE(ReportsStuckLink(cluster, leader)) << cluster.Words(leader);
  const auto code = std::make_shared<Code>(Code::kOther);
  world.Read(leader, "large", [code](const api::Answer& answer) { *code = answer.code; });
  world.RunFor(kSecond);
  EXPECT_EQ(*code, Code::kNotFound);

  world.RepairChokedLinks();
  EXPECT_TRUE(cluster.Writes(leader, 5 * kSecond));
  EXPECT_EQ(cluster.Trouble(), "none");
}

TEST(StuckLinksTest, SlowLinksSlowDisksAndFullDisksAreNotStuck) {
  const std::vector<std::function<void(World&, NodeId)>> hardships = {
      [](World& world, NodeId /*follower*/) { world.Endure({.bandwidth = 4'000}); },
      [](World& world, NodeId follower) { world.SlowDisk(follower, 12 * kSecond, kSecond); },
      [](World& world, NodeId follower) { world.DelayLedgerFlush(follower, 14 * kSecond); },
      [](World& world, NodeId follower) { world.FillDisk(follower, 25 * kSecond, 0); }};
  for (const auto& endure : hardships) {
    Scenario cluster(3, 1);
    World& world = cluster.world;
    ASSERT_TRUE(cluster.Form());
    world.RunFor(kSecond);
    const NodeId leader = world.Leader();
    const std::uint64_t round = cluster.Round();
    const Slot decided = world.decided();
    for (const NodeId follower : cluster.Except({leader})) {
      endure(world, follower);
    }
    PutValueOf(world, leader, 100'000);
    const auto is_reported = [&] {
      return std::ranges::any_of(world.ids(),
                                 [&](NodeId node) { return ReportsStuckLink(cluster, node); });
    };
    for (int second = 0; second < 30; ++second) {
      world.RunFor(kSecond);
      ASSERT_FALSE(is_reported()) << "after " << second << " s";
    }
    EXPECT_EQ(cluster.Round(), round);
    EXPECT_GT(world.decided(), decided);
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

}  // namespace
}  // namespace cairn::sim
