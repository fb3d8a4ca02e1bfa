#include "node/health/clock_monitor.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

TEST(ClockWatchTest, SaysThatBlockTimesAreAheadAtABoundedRateAndKeepsItForTheStatus) {
  ClockMonitor watch;
  EXPECT_EQ(watch.Poll(9 * kSecond, 0, kSecond), std::nullopt);
  EXPECT_EQ(watch.warning(), std::nullopt);
  const auto complaint = watch.Poll(3 * 86'400 * kSecond, 0, kSecond);
  ASSERT_TRUE(complaint.has_value());
  EXPECT_NE(complaint->find("3 days ahead of this node's clock"), std::string::npos);
  EXPECT_EQ(watch.warning(), complaint);
  EXPECT_EQ(watch.Poll(3 * 86'400 * kSecond, 0, 2 * kSecond), std::nullopt);
  EXPECT_TRUE(watch.warning().has_value());
  EXPECT_TRUE(watch.Poll(20 * kSecond, 0, 700 * kSecond).has_value());
  EXPECT_NE(watch.warning()->find("20 seconds ahead"), std::string::npos);
}

TEST(ClockWatchTest, IsSilentOnceTheClocksHaveCaughtUp) {
  ClockMonitor watch;
  EXPECT_TRUE(watch.Poll(60 * kSecond, 0, kSecond).has_value());
  EXPECT_EQ(watch.Poll(0, 0, 2 * kSecond), std::nullopt);
  EXPECT_EQ(watch.warning(), std::nullopt);
}

TEST(ClockWatchTest, ReportsSkewThatLasts) {
  constexpr std::int64_t kMinute = 60'000'000;
  ClockMonitor watch;
  EXPECT_EQ(watch.Poll(0, kMinute, kSecond), std::nullopt);
  EXPECT_EQ(watch.Poll(0, 0, 2 * kSecond), std::nullopt);
  EXPECT_EQ(watch.Poll(kMinute, -kMinute, 5 * kSecond), std::nullopt);
  const auto complaint = watch.Poll(kMinute, -kMinute, 8 * kSecond);
  ASSERT_TRUE(complaint.has_value());
  EXPECT_NE(complaint->find("seconds behind the clocks of the other voters"), std::string::npos);
}

}  // namespace
}  // namespace cairn::node
