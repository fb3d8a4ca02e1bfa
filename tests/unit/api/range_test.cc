#include "api/range.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

TEST(RangeCallTest, ThePrefixEndsWhereNoKeyBeginsWithIt) {
  EXPECT_EQ(EndOfPrefix("app/"), "app0");
  EXPECT_EQ(EndOfPrefix("a\xff\xff"), "b");
  EXPECT_EQ(EndOfPrefix("\x7f"), "\x80");
  EXPECT_EQ(EndOfPrefix("\xff"), "");
  EXPECT_EQ(EndOfPrefix(""), "");
}

}  // namespace
}  // namespace cairn::api
