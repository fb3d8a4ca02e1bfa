#include "base/common/printable.h"

#include <gtest/gtest.h>

namespace cairn {
namespace {

TEST(PrintableTest, NoControlCharacterIsLeft) {
  EXPECT_EQ(Printable("K\xc3\xa4se"), "K\xc3\xa4se");
  EXPECT_EQ(Printable("a\nb\x1b[2J\x7f"), "a?b?[2J?");
  EXPECT_EQ(Printable("\xc2\x9b"
                      "31m\xc2"),
            "??31m?");
  EXPECT_EQ(Printable("abc", 2), "ab");
}

}  // namespace
}  // namespace cairn
