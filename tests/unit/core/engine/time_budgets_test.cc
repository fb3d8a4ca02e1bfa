#include "core/engine/time_budgets.h"

#include <gtest/gtest.h>

namespace cairn::engine {
namespace {

TEST(SharesTest, ASmallShareStaysSmallHoweverOftenTheLoopTurns) {
  DutyCycleLimiter share;
  Micros now = 1'000'000;
  Micros worked = 0;
  constexpr Micros kTime = 10'000'000;
  for (const Micros until = now + kTime; now < until; now += 50) {  // each turn serves a read
    if (share.IsDue(now)) {
      const Micros began = now;
      now += kBackgroundTimeBudget;
      share.RecordWork(began, now);
      worked += kBackgroundTimeBudget;
    }
  }
  EXPECT_LE(worked, kTime / 16);
  EXPECT_GE(worked, kTime / 20) << "it gets its share";
}

}  // namespace
}  // namespace cairn::engine
