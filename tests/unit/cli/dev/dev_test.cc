#include "cli/dev/dev.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "cli/dev/dev_commands.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::cli {
namespace {

TEST(DevTest, StartsNothingWithoutAClusterFileThatIsRight) {
  const storage::TempDirectory directory;
  std::ofstream(directory.Sub("cluster.toml")) << "[clutser]\n";
  EXPECT_EQ(RunDev({.directory = directory.path()}), 2);
  EXPECT_NE(RunDev({.directory = directory.Sub("cluster.toml")}), 0) << "a file is no folder";
}

TEST(DevTest, AnOrderWithoutARunningDevSaysWhereItHasLooked) {
  const storage::TempDirectory directory;
  std::ostringstream said;
  CLI::App app;
  int code = 0;
  AddDev(&app, &code, {nullptr, &said, &said, nullptr});
  app.parse("dev kill 1 --config " + directory.Sub("cluster.toml"));
  EXPECT_EQ(code, 4);
  EXPECT_NE(said.str().find("no `cairn dev` is running in " + directory.path()), std::string::npos);
}

}  // namespace
}  // namespace cairn::cli
