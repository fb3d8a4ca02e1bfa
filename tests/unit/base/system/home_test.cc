#include "base/system/home.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace cairn::system {
namespace {

TEST(HomeTest, OnlyALeadingTildeIsAHome) {
  ASSERT_EQ(::setenv("HOME", "/home/ann", 1), 0);
  EXPECT_EQ(ExpandHome("~/x").value(), "/home/ann/x");
  EXPECT_EQ(ExpandHome("~").value(), "/home/ann");
  for (const char* path : {"", "x~", "./~/x", "/a/~"}) {
    EXPECT_EQ(ExpandHome(path).value(), path);
  }
  for (const char* path : {"~root/x", "~root", "~old.proof"}) {
    EXPECT_EQ(ExpandHome(path).status().code(), Code::kUsage) << path;
  }
}

}  // namespace
}  // namespace cairn::system
