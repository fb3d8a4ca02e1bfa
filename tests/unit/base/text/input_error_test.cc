#include "base/text/input_error.h"

#include <gtest/gtest.h>

namespace cairn::text {
namespace {

TEST(MistakeTest, ShowsLineAndColumnAndMarksThePlace) {
  const Status status = Status::Usage(FormatTextError("a\n\tä \"b\"\nc\n", 6, "why"));
  EXPECT_EQ(AppendClause(status, "so").message(),
            "line 2, column 4: why; so\n     ä \"b\"\n       ^");
}

TEST(MistakeTest, TheLineStaysTextAndShort) {
  EXPECT_EQ(FormatLineError({"\x1b[J\u009b\u00a0x"}, 7, "why"),
            "column 6: why\n    \\x1b[J\\xc2\\x9b\\xc2\\xa0x\n" + std::string(26, ' ') + "^");
  EXPECT_LT(FormatExcerpt(std::string(100'000, 'x'), 50'000).size(), 250U);
}

TEST(MistakeTest, ALookalikeCountsWhereAQuoteOrASpaceWouldStand) {
  EXPECT_EQ(FindLookalike("“x”"), 0U);
  EXPECT_EQ(FindLookalike("x\u00a0"), 1U);
  EXPECT_EQ(FindLookalike("l’été\u00a0d’Anaïs’"), std::string_view::npos);
}

}  // namespace
}  // namespace cairn::text
