#include "cli/path_options.h"

#include <gtest/gtest.h>

#include <string>

#include "base/system/home.h"

namespace cairn::cli {
namespace {

TEST(PathOptionsTest, ATildeIsAHomeInPathsAndNowhereElse) {
  CLI::App app;
  CLI::App* verb = app.add_subcommand("verb");
  std::string key;
  std::string folder;
  std::string out;
  verb->add_option("KEY", key);
  verb->add_option("DIR", folder);
  verb->add_option("--out", out)->type_name("FILE");
  ExpandHomeInPaths(&app);
  app.parse("verb ~/k ~/d --out=~/o");
  EXPECT_EQ(key, "~/k");
  EXPECT_EQ(folder, system::ExpandHome("~/d").value());
  EXPECT_EQ(out, system::ExpandHome("~/o").value());
}

}  // namespace
}  // namespace cairn::cli
