#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "node/ports/etcd/port_state.h"

namespace cairn::ports::etcd {
namespace {

/// The messages that one of `watches` gets in a second in which each takes all that it may.
std::uint64_t MessagesASecond(std::uint64_t watches) {
  WatchPacer pace;
  std::vector<Micros> due(watches, 0);
  std::uint64_t messages = 0;
  for (Micros now = 0; now < kSecond; now += 100) {
    for (Micros& next : due) {
      if (next <= now) {
        next = now + std::max<Micros>(pace.RecordMessage(now), 100);
        ++messages;
      }
    }
  }
  return messages / watches;
}

TEST(PaceTest, ManyWatchesShareWhatAFewMayHave) {
  EXPECT_GE(MessagesASecond(1), 4'000U);
  EXPECT_NEAR(MessagesASecond(100), 50, 5);
  EXPECT_NEAR(MessagesASecond(1'000), 5, 1);
}

TEST(PaceTest, ManyWatchesGoOnTogetherAndNoneLaterThanItsTurn) {
  WatchPacer pace;
  std::set<Micros> ends;
  for (Micros watch = 1; watch <= 1'000; ++watch) {
    const Micros wait = pace.RecordMessage(0);
    EXPECT_LE(wait, watch * 200);
    if (watch > 200) {
      ends.insert(wait);
    }
  }
  EXPECT_LE(ends.size(), 8U);
}

TEST(PaceTest, AfterARestNoWatchWaits) {
  WatchPacer pace;
  for (int i = 0; i < 1'000; ++i) {
    (void)pace.RecordMessage(0);
  }
  EXPECT_GT(pace.RecordMessage(0), 0U);
  EXPECT_EQ(pace.RecordMessage(kSecond), 0U);
}

}  // namespace
}  // namespace cairn::ports::etcd
