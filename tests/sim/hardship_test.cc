// R8 without faults but with everything slow: a cluster adapts to its network and its machines, and
// the leader stays.

#include <gtest/gtest.h>

#include "sim/load.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

/// Long enough for the nodes to adapt.
constexpr Micros kSettling = 30 * kSecond;
constexpr Micros kMinute = 60 * kSecond;
constexpr std::uint64_t kMinutes = 2;

std::string Where(const Hardship& hardship, std::uint64_t seed) {
  return std::to_string(hardship.delay_min) + ".." + std::to_string(hardship.delay_max) +
         " us, stalls " + std::to_string(hardship.stalls) + ", held " +
         std::to_string(hardship.hold_max) + " us, seed " + std::to_string(seed);
}

/// Expects at most one election a minute, and that writes continue.
void ExpectPeace(const Hardship& hardship, std::uint64_t seed) {
  Scenario s(5, seed);
  ASSERT_TRUE(s.Form());
  s.world.Endure(hardship);
  Load load(&s.world, 1, 100);
  s.world.RunFor(kSettling);
  const std::uint64_t round = s.Round();
  const std::uint64_t done = load.done();
  s.world.RunFor(kMinutes * kMinute);
  EXPECT_LE(s.Round(), round + kMinutes) << Where(hardship, seed);
  EXPECT_GE(load.done(), done + kMinutes * 15) << Where(hardship, seed);
  EXPECT_EQ(s.Trouble(), "none") << Where(hardship, seed);
}

TEST(HardshipTest, JitterOfHalfARoundTripCostsNoLeader) {
  for (const Micros round_trip : {1'000U, 20'000U, 100'000U, 300'000U}) {
    for (std::uint64_t seed = 1; seed <= 1; ++seed) {
      ExpectPeace({.delay_min = round_trip / 2, .delay_max = round_trip}, seed);
    }
  }
}

TEST(HardshipTest, LostPacketsCostNoLeader) {
  for (const Micros delay : {500U, 50'000U}) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      ExpectPeace({.delay_min = delay, .delay_max = 2 * delay, .stalls = 0.2}, seed);
    }
  }
}

// The network of process.SlowNetwork, with little time to adapt. Its stalls last for seconds, and in
// about one run of fifty they cut the leader off from its majority.
TEST(HardshipTest, ANewClusterOnALossyNetworkRarelyElectsAgain) {
  std::uint64_t elections = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Scenario s(5, seed);
    s.world.Endure({.delay_min = 25'000, .delay_max = 75'000, .stalls = 0.2, .most_retries = 5});
    const auto led = [&] { return s.world.Leader() != 0; };
    ASSERT_TRUE(s.world.RunUntil(led, kMinute)) << "seed " << seed;
    s.world.RunFor(5 * kSecond);
    Load load(&s.world, 1, 100);
    const std::uint64_t round = s.Round();
    s.world.RunFor(30 * kSecond);
    elections += s.Round() - round;
    EXPECT_GE(load.done(), 10U) << "seed " << seed;
    EXPECT_EQ(s.Trouble(), "none") << "seed " << seed;
  }
  EXPECT_LE(elections, 6U);
}

TEST(HardshipTest, TheWaitAfterFailedElectionsDoesNotOutlastASlowNetwork) {
  Scenario s(3, 1);
  ASSERT_TRUE(s.Form());
  s.world.Endure({.delay_min = kSecond, .delay_max = 3 * kSecond / 2});
  s.world.RunFor(2 * kMinute);
  // Node 1 outbids the others, and dies before it can win.
  for (const NodeId node : s.world.ids()) {
    for (int election = 0; election < (node == 1 ? 6 : 4); ++election) {
      s.world.MakeStand(node);
    }
  }
  s.world.RunFor(9 * kSecond / 5);
  s.world.Kill(1);
  s.world.Endure({});
  EXPECT_TRUE(s.world.RunUntil([&] { return s.world.Leader() != 0; }, 15 * kSecond));
  EXPECT_EQ(s.Trouble(), "none");
}

TEST(HardshipTest, NodesThatGetLittleProcessorTimeKeepTheirLeader) {
  for (const Micros hold : {50'000U, 300'000U}) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      ExpectPeace({.hold_max = hold}, seed);
    }
  }
}

// Each block takes a tenth of a second of bandwidth, like 1 MiB on a link of 12 MB/s.
TEST(HardshipTest, LargeValuesOnANarrowLinkCostNoLeader) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Scenario s(5, seed);
    ASSERT_TRUE(s.Form());
    s.world.Endure({.bandwidth = 1'200'000});
    Load load(&s.world, 8, 100'000);
    const std::uint64_t round = s.Round();
    s.world.RunFor(20 * kSecond);
    EXPECT_LE(s.Round(), round + 1) << "seed " << seed;
    EXPECT_GE(load.done(), 50U) << "seed " << seed;
    s.world.Kill(s.world.Leader());
    const std::uint64_t done = load.done();
    s.world.RunFor(10 * kSecond);
    EXPECT_GE(load.done(), done + 10) << "seed " << seed;
    EXPECT_EQ(s.Trouble(), "none");
  }
}

// Nodes that are far apart elect a leader, too.
TEST(HardshipTest, ADeadLeaderIsReplacedAtAnyDistance) {
  for (const Micros delay : {50'000U, 150'000U, 400'000U}) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      Scenario s(5, seed);
      ASSERT_TRUE(s.Form());
      s.world.Endure({.delay_min = delay, .delay_max = delay + delay / 2});
      s.world.RunFor(kSettling);
      const NodeId dead = s.world.Leader();
      ASSERT_NE(dead, 0U) << delay << " us, seed " << seed;
      s.world.Kill(dead);
      EXPECT_TRUE(s.world.RunUntil([&] { return s.world.Leader() != 0; }, 10 * kSecond))
          << delay << " us, seed " << seed;
    }
  }
}

// A round trip takes longer here than a whole election next door.
TEST(HardshipTest, ACandidateFarAwayWaitsForItsPromises) {
  std::uint64_t elections = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(5, seed);
    ASSERT_TRUE(s.Form());
    s.world.Endure({.delay_min = 400'000, .delay_max = 500'000});
    s.world.RunFor(kSettling);
    const std::uint64_t round = s.Round();
    const NodeId dead = s.world.Leader();
    ASSERT_NE(dead, 0U) << "seed " << seed;
    s.world.Kill(dead);
    EXPECT_TRUE(s.world.RunUntil([&] { return s.world.Leader() != 0; }, 15 * kSecond))
        << "seed " << seed;
    elections += s.Round() - round;
  }
  EXPECT_LE(elections, 14U);  // one for each dead leader, and a few that met another candidate
}

TEST(HardshipTest, OnAQuietNetworkADeadLeaderIsReplacedWithinThreeTenthsOfASecond) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Scenario s(5, seed);
    ASSERT_TRUE(s.Form());
    s.world.RunFor(kSecond + seed * 7'000);
    const NodeId dead = s.world.Leader();
    ASSERT_NE(dead, 0U);
    s.world.Kill(dead);
    const auto replaced = [&] { return s.world.Leader() != 0; };
    EXPECT_TRUE(s.world.RunUntil(replaced, 300'000)) << "seed " << seed;
  }
}

TEST(HardshipTest, HealedOutagesDoNotSlowTheNextFailover) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Scenario s(3, seed);
    ASSERT_TRUE(s.Form());
    for (int outage = 1; outage <= 8; ++outage) {
      s.world.RunFor(2 * kSecond);
      const NodeId gone = s.world.Leader();
      ASSERT_NE(gone, 0U);
      const Micros end = s.world.now() + 5 * kSecond;
      seed % 2 == 0 ? s.world.Pause(gone, 5 * kSecond) : s.Isolate(gone);
      ASSERT_TRUE(s.SomeoneWrites(s.Except({gone}), kSecond / 2))
          << "outage " << outage << ", seed " << seed;
      s.world.RunFor(end - s.world.now());
      s.world.Heal();
    }
    EXPECT_EQ(s.Trouble(), "none");
  }
}

// Pause is of no use here: a simulated node's clock may run on while it is paused, unlike a real one's.
TEST(HardshipTest, StopsOfASecondDoNotSlowTheNextFailover) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    Scenario s(3, seed);
    ASSERT_TRUE(s.Form());
    for (int stop = 1; stop <= 8; ++stop) {
      s.world.RunFor(kSecond);
      const NodeId gone = s.world.Leader();
      ASSERT_NE(gone, 0U);
      const Micros end = s.world.now() + kSecond;
      s.Isolate(gone);
      ASSERT_TRUE(s.SomeoneWrites(s.Except({gone}), kSecond / 2))
          << "stop " << stop << ", seed " << seed;
      s.world.RunFor(end - s.world.now());
      s.world.Heal();
    }
    EXPECT_EQ(s.Trouble(), "none");
  }
}

TEST(HardshipTest, ALeaderWhoseDiskStallsIsReplacedWithinTwoSecondsEachTime) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    Scenario s(seed % 2 == 0 ? 3 : 5, seed);
    ASSERT_TRUE(s.Form());
    for (int stall = 1; stall <= 3; ++stall) {
      const NodeId stalled = s.world.Leader();
      ASSERT_NE(stalled, 0U);
      s.world.SlowDisk(stalled, 12 * kSecond, kSecond);
      ASSERT_TRUE(s.SomeoneWrites(s.Except({stalled}), 2 * kSecond))
          << "stall " << stall << ", seed " << seed;
      s.world.RunFor(12 * kSecond);
      ASSERT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, kSecond)) << s.Trouble();
    }
  }
}

TEST(HardshipTest, WhenAllDisksAreEquallySlowTheLeaderStays) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    Scenario s(seed % 2 == 0 ? 3 : 5, seed);
    ASSERT_TRUE(s.Form());
    s.world.RunFor(kSecond);
    const std::uint64_t round = s.Round();
    for (const NodeId node : s.world.ids()) {
      s.world.SlowDisk(node, (seed + 3) * kSecond / 2, kMinute);
    }
    Load load(&s.world, 2, 100);
    s.world.RunFor(kMinute);
    EXPECT_EQ(s.Round(), round) << "seed " << seed;
    EXPECT_GE(load.done(), 5U) << "seed " << seed;
    EXPECT_EQ(s.Trouble(), "none");
  }
}

}  // namespace
}  // namespace cairn::sim
