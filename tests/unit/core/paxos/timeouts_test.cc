#include "core/paxos/timeouts.h"

#include <gtest/gtest.h>

namespace cairn::paxos {
namespace {

constexpr Micros kFloor = 240'000;
constexpr Micros kCap = 10'000'000;
constexpr Micros kMinute = 60 * kSecond;

/// The peer sends every `gap` for `duration`. Returns the time afterwards.
Micros Speak(FailureDetector& silence, Micros now, Micros gap, Micros duration) {
  for (const Micros end = now + duration; now < end; now += gap) {
    silence.OnMessage(now);
  }
  return now;
}

TEST(SilenceTest, WhoWasNeverHeardIsSilent) {
  EXPECT_TRUE(FailureDetector(kFloor, kCap).IsTimedOut(5));
}

TEST(SilenceTest, ARegularPeerIsGoneAfterTheFloor) {
  FailureDetector silence(kFloor, kCap);
  const Micros now = Speak(silence, 1, 40'000, kMinute) - 40'000;
  EXPECT_FALSE(silence.IsTimedOut(now + kFloor));
  EXPECT_TRUE(silence.IsTimedOut(now + kFloor + 1));
}

// On a lossy network that causes a pause of one second every half a minute, a pause does not mean
// death.
TEST(SilenceTest, APauseThatComesAgainWithinAMinuteIsBorne) {
  FailureDetector silence(kFloor, kCap);
  Micros now = 1;
  for (int i = 0; i < 20; ++i) {
    now = Speak(silence, now, 40'000, kMinute / 2) + kSecond;
    if (i >= 3) {
      EXPECT_FALSE(silence.IsTimedOut(now)) << i;
    }
  }
}

TEST(SilenceTest, OnePauseIsNoHabit) {
  FailureDetector silence(kFloor, kCap);
  Micros now = Speak(silence, 1, 40'000, kMinute) + kMinute;
  EXPECT_TRUE(silence.IsTimedOut(now));
  silence.OnMessage(now);
  EXPECT_LE(silence.Timeout(now), 4 * kFloor);
}

TEST(SilenceTest, OutagesOfAPeerThatIsWellBetweenThemChangeNothing) {
  FailureDetector silence(kFloor, kCap);
  Micros now = 1;
  for (const Micros outage : {5 * kSecond, 2 * kSecond, 1'500'000UL, kMinute, 5 * kSecond}) {
    now = Speak(silence, now, 40'000, 2 * kSecond) + outage;
    silence.OnMessage(now);
    EXPECT_EQ(silence.Timeout(now), kFloor) << outage;
  }
}

TEST(SilenceTest, ShortPausesDoNotMakeSamplesOfLongerOutages) {
  FailureDetector silence(kFloor, kCap);
  Micros now = 1;
  for (const Micros seconds : {1U, 1U, 1U, 3U, 3U, 8U, 8U}) {
    now = Speak(silence, now, 40'000, 2 * kSecond) + seconds * kSecond;
    silence.OnMessage(now);
    EXPECT_LE(silence.Timeout(now), 2'100'000U) << seconds;
  }
}

TEST(SilenceTest, APauseCountsOnlyIfABacklogOfHeartbeatsFollowsIt) {
  for (const bool is_stop : {true, false}) {
    FailureDetector silence(kFloor, kCap);
    Micros now = 1;
    Micros sent = 1;
    for (int beat = 1; beat < 500; ++beat) {
      sent += 40'000;
      now = is_stop ? now + 40'000 : std::max(now, sent);
      now += beat % 100 == 0 ? kSecond : 0;
      silence.OnMessage(now);
      silence.OnHeartbeat(sent, now);
    }
    EXPECT_EQ(silence.Timeout(now) == kFloor, is_stop);
    EXPECT_EQ(silence.Timeout(now) > kSecond, !is_stop);
  }
}

TEST(SilenceTest, AfterQuietMinutesItIsAsQuickAsEver) {
  FailureDetector silence(kFloor, kCap);
  Micros now = Speak(silence, 1, kSecond, kMinute);
  EXPECT_EQ(silence.Timeout(now - kSecond), 2 * kSecond);
  now = Speak(silence, now, 40'000, 5 * kMinute);
  EXPECT_EQ(silence.Timeout(now), kFloor);
}

TEST(SilenceTest, HasACap) {
  FailureDetector silence(kFloor, kCap);
  const Micros now = Speak(silence, 1, 30 * kSecond, 20 * kMinute);
  EXPECT_EQ(silence.Timeout(now), kCap);
}

TEST(SilenceTest, ARestartIsNoPause) {
  FailureDetector silence(kFloor, kCap);
  const Micros now = Speak(silence, 1, 40'000, kMinute) + 5 * kSecond;
  silence.OnRestart();
  EXPECT_TRUE(silence.IsTimedOut(now));
  silence.OnMessage(now);
  EXPECT_FALSE(silence.IsTimedOut(now));
  EXPECT_EQ(silence.Timeout(now), kFloor);
}

TEST(RoundTripTest, IsNothingBeforeItWasMeasured) { EXPECT_EQ(RttEstimator().UpperBound(), 0U); }

TEST(RoundTripTest, BoundsWhatMostTake) {
  RttEstimator round_trip;
  for (int i = 0; i < 100; ++i) {
    round_trip.Record(i % 2 == 0 ? 150'000 : 450'000);
  }
  EXPECT_GE(round_trip.UpperBound(), 450'000U);
  EXPECT_LE(round_trip.UpperBound(), 1'000'000U);
  for (int i = 0; i < 100; ++i) {
    round_trip.Record(1'000);
  }
  EXPECT_LE(round_trip.UpperBound(), 2'000U);
}

}  // namespace
}  // namespace cairn::paxos
