#include "base/text/duration.h"

#include <gtest/gtest.h>

#include <limits>

namespace cairn::text {
namespace {

TEST(DurationTest, UnitsAddUp) {
  EXPECT_EQ(ParseDuration("0s"), 0U);
  EXPECT_EQ(ParseDuration("250ms"), 250'000U);
  EXPECT_EQ(ParseDuration("5s"), 5 * kSecond);
  EXPECT_EQ(ParseDuration("10m"), 600 * kSecond);
  EXPECT_EQ(ParseDuration("1h30m"), 5400 * kSecond);
  EXPECT_EQ(ParseDuration("1.1h"), 3960 * kSecond);
  EXPECT_EQ(ParseDuration("1d1h1m1s1ms"), 90'061 * kSecond + 1000);
}

TEST(DurationTest, AnythingElseIsRefused) {
  for (const char* word : {"", "5", "s", ".s", "1h30", "30m1h", "1s1s", "-5s", "+5s", "5 s", " 5s",
                           "5s ", "5S", "5sec", "1y", "1.2.3s", "1e3s", "infs"}) {
    EXPECT_EQ(ParseDuration(word), std::nullopt) << word;
  }
}

TEST(DurationTest, ATimeThatIsTooLongDoesNotWrapAround) {
  EXPECT_EQ(ParseDuration("99999999999999999999d"), std::numeric_limits<Micros>::max());
}

}  // namespace
}  // namespace cairn::text
