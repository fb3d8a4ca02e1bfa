#include "base/system/home.h"

#include <gtest/gtest.h>
#include <pwd.h>

#include <cstdlib>

namespace cairn::system {
namespace {

TEST(HomeTest, OnlyALeadingTildeIsAHome) {
  ASSERT_EQ(::setenv("HOME", "/home/ann", 1), 0);
  EXPECT_EQ(ExpandHome("~/x").value(), "/home/ann/x");
  EXPECT_EQ(ExpandHome("~").value(), "/home/ann");
  EXPECT_EQ(ExpandHome("~root/x").value(), std::string(::getpwnam("root")->pw_dir) + "/x");
  EXPECT_EQ(ExpandHome("~old.proof").value(), "./~old.proof");
  for (const char* path : {"", "x~", "./~/x", "/a/~"}) {
    EXPECT_EQ(ExpandHome(path).value(), path);
  }
  EXPECT_EQ(ExpandHome("~no-such-user/x").status().code(), Code::kUsage);
}

}  // namespace
}  // namespace cairn::system
