#include "core/replica/retransmit_timer.h"

#include <gtest/gtest.h>

namespace cairn::replica {
namespace {

constexpr Micros kLeast = 20'000;

RetransmitTimer::Position WordAt(Slot slot) { return {{.round = 1, .node = 1}, slot}; }

TEST(RepetitionTest, TheFirstWordIsDueAtOnceAndANewOneAfterTheLeastPause) {
  RetransmitTimer repetition;
  EXPECT_TRUE(repetition.IsDue(WordAt(1), kLeast, 1));
  repetition.OnSent(WordAt(1), kLeast, 1);
  EXPECT_FALSE(repetition.IsDue(WordAt(2), kLeast, kLeast));
  EXPECT_TRUE(repetition.IsDue(WordAt(2), kLeast, 1 + kLeast));
}

// Repeated messages delay each other on a lossy network.
TEST(RepetitionTest, ThePauseDoublesWhileTheWordStaysTheSame) {
  RetransmitTimer repetition;
  int said = 0;
  for (Micros now = 1; now <= 10'000'000; now += 1000) {
    if (repetition.IsDue(WordAt(1), kLeast, now)) {
      repetition.OnSent(WordAt(1), kLeast, now);
      ++said;
    }
  }
  EXPECT_GE(said, 10);  // It never stops: at least every two seconds.
  EXPECT_LE(said, 12);
}

}  // namespace
}  // namespace cairn::replica
