// Handing over in whole clusters: how long writes wait, and how many ballots it costs.

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

/// Messages keep their order, as over TCP, and each write of a Load has room for its session.
WorldOptions OrderlyWorld(std::size_t nodes, std::uint64_t seed) {
  WorldOptions options = SeededOptions(nodes, seed);
  options.delay_min = options.delay_max = 500;
  options.max_sessions = 100'000;
  return options;
}

/// Asks the node `at` that `to` should lead.
api::Answer AskToLead(Scenario& s, NodeId at, NodeId to) {
  const auto answer = std::make_shared<std::optional<api::Answer>>();
  s.world.Manage(at, {.node = to}, [answer](const api::Answer& given) { *answer = given; });
  s.world.RunUntil([&] { return answer->has_value(); }, 3 * kSecond);
  return answer->value_or(api::Answer{Code::kUnknownOutcome, "no answer", 0, {}, 0});
}

/// The longest time without a new decided block while `duration` passes.
Micros LongestGap(Scenario& s, Micros duration) {
  Micros longest = 0;
  for (const Micros end = s.world.now() + duration; s.world.now() < end && !s.world.failure();) {
    const Micros began = s.world.now();
    const Slot before = s.world.decided();
    s.world.RunUntil([&] { return s.world.decided() > before; }, duration);
    longest = std::max(longest, s.world.now() - began);
  }
  return longest;
}

TEST(HandoverInAClusterTest, EachNodeLeadsWhenAskedAndItCostsOneBallot) {
  for (const std::size_t nodes : {2U, 3U, 5U}) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
      Scenario s(OrderlyWorld(nodes, seed));
      ASSERT_TRUE(s.Form());
      const Load load(&s.world, 4, 10, 2'000);
      for (const NodeId to : s.world.ids()) {
        s.world.RunFor(100'000);
        const std::uint64_t round = s.Round() + (s.world.Leader() == to ? 0 : 1);
        const api::Answer answer = AskToLead(s, static_cast<NodeId>(1 + seed % nodes), to);
        ASSERT_EQ(answer.value, "node " + std::to_string(to) + " leads") << answer.message;
        EXPECT_EQ(s.world.Leader(), to);
        EXPECT_EQ(s.Round(), round);
      }
      EXPECT_TRUE(s.IsQuietFor(kSecond)) << s.Trouble();
    }
  }
}

TEST(HandoverInAClusterTest, WritesGoOnWithin30MillisecondsWhenTheLeaderStops) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(OrderlyWorld(seed % 2 == 0 ? 3 : 5, seed));
    ASSERT_TRUE(s.Form());
    const NodeId leader = s.world.Leader();
    const Load load(&s.world, 4, 10, 2'000);
    s.world.RunFor(100'000);
    const std::uint64_t round = s.Round();
    const Micros began = s.world.now();
    s.world.Terminate(leader, 10 * kSecond);
    ASSERT_TRUE(s.world.RunUntil([&] { return s.world.Leader() != leader; }, kSecond));
    EXPECT_TRUE(s.Writes(s.Except({leader}).front(), kSecond));
    EXPECT_LE(s.world.now() - began, 30'000U) << "seed " << seed;
    EXPECT_TRUE(s.world.RunUntil([&] { return !s.world.Up(leader); }, kSecond));
    s.world.RunFor(2 * kElection);
    EXPECT_EQ(s.Round(), round + 1) << s.Trouble();
  }
}

TEST(HandoverInAClusterTest, TheLeaderGoesOnIfItsSuccessorHangs) {
  Scenario s(OrderlyWorld(3, 1));
  ASSERT_TRUE(s.Form());
  const NodeId leader = s.world.Leader();
  const NodeId hung = s.Except({leader}).front();
  const Load load(&s.world, 4, 10, 2'000);
  s.world.RunFor(100'000);
  const std::uint64_t round = s.Round();
  s.world.SlowDisk(hung, kSecond, 50'000);
  s.world.RunFor(30'000);
  EXPECT_NE(AskToLead(s, leader, hung).code, Code::kOk);
  EXPECT_TRUE(s.Writes(leader, 50'000));
  s.world.RunFor(kSecond);
  EXPECT_LE(LongestGap(s, 200'000), 20'000U);
  EXPECT_EQ(s.Round(), round) << s.Trouble();
}

TEST(HandoverInAClusterTest, ALeaderThatStopsResignsIfItsSuccessorDies) {
  Scenario s(5, 1);
  ASSERT_TRUE(s.Form());
  s.world.RunFor(kSecond);
  const NodeId leader = s.world.Leader();
  const std::vector<NodeId> rest = s.Except({leader});
  s.world.Kill(rest.back());  // of equal logs, the greatest id is chosen
  s.world.Terminate(leader, 10 * kSecond);
  EXPECT_TRUE(s.Writes(rest.front(), 2 * kElection)) << s.Trouble();
}

TEST(HandoverInAClusterTest, NodesThatStopTogetherDoNotWaitForEachOther) {
  for (const std::size_t nodes : {1U, 3U, 5U}) {
    Scenario s(nodes, 1);
    ASSERT_TRUE(s.Form());
    for (const NodeId id : s.world.ids()) {
      s.world.Terminate(id, 10 * kSecond);
    }
    s.world.RunFor(kElection);
    for (const NodeId id : s.world.ids()) {
      EXPECT_FALSE(s.world.Up(id)) << id << " of " << nodes;
    }
  }
}

}  // namespace
}  // namespace cairn::sim
