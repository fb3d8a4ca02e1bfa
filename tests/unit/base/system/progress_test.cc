#include "base/system/progress.h"

#include <gtest/gtest.h>

#include <sstream>

namespace cairn::system {
namespace {

TEST(ProgressTest, RewritesOneLineAndErasesIt) {
  std::ostringstream terminal;
  {
    ProgressLine progress(&terminal, 0);
    progress.Show(1, 4, [] { return "one"; });
    progress.Show(2, 0, [] { return "two"; });
  }
  EXPECT_EQ(terminal.str(), "\r25%: one\x1b[K\rtwo\x1b[K\r\x1b[K");
}

TEST(ProgressTest, ShortWorkShowsNothing) {
  std::ostringstream terminal;
  ProgressLine(&terminal, 3600 * kSecond).Show(1, 4, [] { return "one"; });
  EXPECT_EQ(terminal.str(), "");
}

}  // namespace
}  // namespace cairn::system
