#include "core/paxos/patience.h"

#include <gtest/gtest.h>

namespace cairn::paxos {
namespace {

constexpr Micros kFloor = 240'000;
constexpr Micros kCap = 10'000'000;
constexpr Micros kMinute = 60 * kSecond;

/// The peer sends every `gap` for `duration`. Returns the time afterwards.
Micros Speak(Silence& silence, Micros now, Micros gap, Micros duration) {
  for (const Micros end = now + duration; now < end; now += gap) {
    silence.Heard(now);
  }
  return now;
}

TEST(SilenceTest, WhoWasNeverHeardIsSilent) { EXPECT_TRUE(Silence(kFloor, kCap).Lasts(5)); }

TEST(SilenceTest, ARegularPeerIsGoneAfterTheFloor) {
  Silence silence(kFloor, kCap);
  const Micros now = Speak(silence, 1, 40'000, kMinute) - 40'000;
  EXPECT_FALSE(silence.Lasts(now + kFloor));
  EXPECT_TRUE(silence.Lasts(now + kFloor + 1));
}

// On a lossy network that causes a pause of one second every half a minute, a pause does not mean
// death.
TEST(SilenceTest, APauseThatComesAgainWithinAMinuteIsBorne) {
  Silence silence(kFloor, kCap);
  Micros now = 1;
  for (int i = 0; i < 20; ++i) {
    now = Speak(silence, now, 40'000, kMinute / 2) + kSecond;
    if (i >= 3) {
      EXPECT_FALSE(silence.Lasts(now)) << i;
    }
  }
}

TEST(SilenceTest, OnePauseIsNoHabit) {
  Silence silence(kFloor, kCap);
  Micros now = Speak(silence, 1, 40'000, kMinute) + kMinute;
  EXPECT_TRUE(silence.Lasts(now));
  silence.Heard(now);
  EXPECT_LE(silence.Bound(now), 4 * kFloor);
}

TEST(SilenceTest, OutagesOfAPeerThatIsWellBetweenThemChangeNothing) {
  Silence silence(kFloor, kCap);
  Micros now = 1;
  for (const Micros outage : {5 * kSecond, 2 * kSecond, 1'500'000UL, kMinute, 5 * kSecond}) {
    now = Speak(silence, now, 40'000, 2 * kSecond) + outage;
    silence.Heard(now);
    EXPECT_EQ(silence.Bound(now), kFloor) << outage;
  }
}

TEST(SilenceTest, ShortPausesDoNotMakeSamplesOfLongerOutages) {
  Silence silence(kFloor, kCap);
  Micros now = 1;
  for (const Micros seconds : {1U, 1U, 1U, 3U, 3U, 8U, 8U}) {
    now = Speak(silence, now, 40'000, 2 * kSecond) + seconds * kSecond;
    silence.Heard(now);
    EXPECT_LE(silence.Bound(now), 2'100'000U) << seconds;
  }
}

TEST(SilenceTest, APauseCountsOnlyIfABacklogOfHeartbeatsFollowsIt) {
  for (const bool is_stop : {true, false}) {
    Silence silence(kFloor, kCap);
    Micros now = 1;
    Micros sent = 1;
    for (int beat = 1; beat < 500; ++beat) {
      sent += 40'000;
      now = is_stop ? now + 40'000 : std::max(now, sent);
      now += beat % 100 == 0 ? kSecond : 0;
      silence.Heard(now);
      silence.HeardBeat(sent, now);
    }
    EXPECT_EQ(silence.Bound(now) == kFloor, is_stop);
    EXPECT_EQ(silence.Bound(now) > kSecond, !is_stop);
  }
}

TEST(SilenceTest, AfterQuietMinutesItIsAsQuickAsEver) {
  Silence silence(kFloor, kCap);
  Micros now = Speak(silence, 1, kSecond, kMinute);
  EXPECT_EQ(silence.Bound(now - kSecond), 2 * kSecond);
  now = Speak(silence, now, 40'000, 5 * kMinute);
  EXPECT_EQ(silence.Bound(now), kFloor);
}

TEST(SilenceTest, HasACap) {
  Silence silence(kFloor, kCap);
  const Micros now = Speak(silence, 1, 30 * kSecond, 20 * kMinute);
  EXPECT_EQ(silence.Bound(now), kCap);
}

TEST(SilenceTest, ARestartIsNoPause) {
  Silence silence(kFloor, kCap);
  const Micros now = Speak(silence, 1, 40'000, kMinute) + 5 * kSecond;
  silence.BeginAnew();
  EXPECT_TRUE(silence.Lasts(now));
  silence.Heard(now);
  EXPECT_FALSE(silence.Lasts(now));
  EXPECT_EQ(silence.Bound(now), kFloor);
}

TEST(RoundTripTest, IsNothingBeforeItWasMeasured) { EXPECT_EQ(RoundTrip().Bound(), 0U); }

TEST(RoundTripTest, BoundsWhatMostTake) {
  RoundTrip round_trip;
  for (int i = 0; i < 100; ++i) {
    round_trip.Took(i % 2 == 0 ? 150'000 : 450'000);
  }
  EXPECT_GE(round_trip.Bound(), 450'000U);
  EXPECT_LE(round_trip.Bound(), 1'000'000U);
  for (int i = 0; i < 100; ++i) {
    round_trip.Took(1'000);
  }
  EXPECT_LE(round_trip.Bound(), 2'000U);
}

}  // namespace
}  // namespace cairn::paxos
