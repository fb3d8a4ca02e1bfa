#include "cli/dev/dev.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/storage/temp_directory.h"

namespace cairn::cli {
namespace {

TEST(DevTest, StartsNothingWithoutAClusterFileThatIsRight) {
  const storage::TempDirectory directory;
  std::ofstream(directory.Sub("cluster.toml")) << "[clutser]\n";
  EXPECT_EQ(RunDev({.directory = directory.path()}), 2);
  EXPECT_NE(RunDev({.directory = directory.Sub("cluster.toml")}), 0) << "a file is no folder";
}

}  // namespace
}  // namespace cairn::cli
