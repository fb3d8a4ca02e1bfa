#include "base/text/time_input.h"

#include <gtest/gtest.h>

#include "base/text/text.h"

namespace cairn::text {
namespace {

TEST(TimeInput, ReadsRfc3339AndWhatCairnPrints) {
  constexpr Micros kNoon = 1'714'564'800 * kSecond;
  for (const char* noon : {"2024-05-01T12:00:00Z", "2024-05-01t12:00z", "2024-05-01 14:00 +02:00",
                           "2024-05-01T06:30:00-0530", "2024-05-01 12:00:00.0000009 UTC"}) {
    EXPECT_EQ(ParseTime(noon), kNoon) << noon;
  }
  EXPECT_EQ(ParseTime("2024-05-01T12:00:01.5Z"), kNoon + 1'500'000);
  EXPECT_EQ(ParseTime(TimeText(kNoon + 123)), kNoon + 123);
}

TEST(TimeInput, RefusesWhatIsAmbiguousOrImpossible) {
  for (const char* text :
       {"", "yesterday", "1714564800", "2024-05-01", "2024-05-01T12:00:00", "2023-02-29T12:00Z",
        "2024-05-01T24:00Z", "2024-05-01T12:00:60Z", "2024-5-1T12:00Z", "2024-05-01T12:00:00.Z",
        "2024-05-01T12:00Z ", "2024-05-01T12:00+2", "2024-05-01T12:00 CET", "1969-12-31T23:59Z",
        "2024-05-01T12:00+24:00", "2024-05-01T12:00+02", "2024-05-01T12:00    Z",
        "1970-01-01T00:00+01:00"}) {
    EXPECT_EQ(ParseTime(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace cairn::text
