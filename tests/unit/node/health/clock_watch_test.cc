#include "node/health/clock_watch.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

TEST(ClockWatchTest, SaysThatBlockTimesAreAheadAtABoundedRateAndKeepsItForTheStatus) {
  ClockWatch watch;
  EXPECT_EQ(watch.Complaint(9 * kSecond, 0, kSecond), std::nullopt);
  EXPECT_EQ(watch.words(), std::nullopt);
  const auto complaint = watch.Complaint(3 * 86'400 * kSecond, 0, kSecond);
  ASSERT_TRUE(complaint.has_value());
  EXPECT_NE(complaint->find("3 days ahead of this node's clock"), std::string::npos);
  EXPECT_EQ(watch.words(), complaint);
  EXPECT_EQ(watch.Complaint(3 * 86'400 * kSecond, 0, 2 * kSecond), std::nullopt);
  EXPECT_TRUE(watch.words().has_value());
  EXPECT_TRUE(watch.Complaint(20 * kSecond, 0, 700 * kSecond).has_value());
  EXPECT_NE(watch.words()->find("20 seconds ahead"), std::string::npos);
}

TEST(ClockWatchTest, IsSilentOnceTheClocksHaveCaughtUp) {
  ClockWatch watch;
  EXPECT_TRUE(watch.Complaint(60 * kSecond, 0, kSecond).has_value());
  EXPECT_EQ(watch.Complaint(0, 0, 2 * kSecond), std::nullopt);
  EXPECT_EQ(watch.words(), std::nullopt);
}

TEST(ClockWatchTest, ReportsSkewThatLasts) {
  constexpr std::int64_t kMinute = 60'000'000;
  ClockWatch watch;
  EXPECT_EQ(watch.Complaint(0, kMinute, kSecond), std::nullopt);
  EXPECT_EQ(watch.Complaint(0, 0, 2 * kSecond), std::nullopt);
  EXPECT_EQ(watch.Complaint(kMinute, -kMinute, 5 * kSecond), std::nullopt);
  const auto complaint = watch.Complaint(kMinute, -kMinute, 8 * kSecond);
  ASSERT_TRUE(complaint.has_value());
  EXPECT_NE(complaint->find("seconds behind the clocks of the other voters"), std::string::npos);
}

}  // namespace
}  // namespace cairn::node
