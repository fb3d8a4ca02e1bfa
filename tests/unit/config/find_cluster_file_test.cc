#include "config/find_cluster_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>

#include "config/cluster.h"
#include "config/running_dev.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::config {
namespace {

class FindClusterFileTest : public ::testing::Test {
 protected:
  FindClusterFileTest() {
    if (const char* state = std::getenv("XDG_STATE_HOME")) {
      state_ = state;
    }
    setenv("XDG_STATE_HOME", Path("state").c_str(), 1);
    unsetenv("CAIRN_CONFIG");
    std::filesystem::create_directories(Path("work"));
  }
  ~FindClusterFileTest() override {
    std::filesystem::current_path(before_);
    (void)(state_ ? setenv("XDG_STATE_HOME", state_->c_str(), 1) : unsetenv("XDG_STATE_HOME"));
  }

  [[nodiscard]] std::string Path(const std::string& name) const {
    return std::filesystem::canonical(root_.path()) / name;
  }
  /// Writes a cluster file into the folder, and returns its path.
  std::string Put(const std::string& folder, int port = 5001, std::string_view first_line = "") {
    std::filesystem::create_directories(Path(folder));
    storage::WriteFile(Path(folder + "/cluster.toml"),
                       std::string(first_line) +
                           "\n[cluster]\nname = \"x\"\n[[node]]\nid = 1\nhost = \"127.0.0.1\"\n"
                           "peer_port = 1\nclient_port = " +
                           std::to_string(port) + "\n");
    return Path(folder + "/cluster.toml");
  }
  std::unique_ptr<DevRegistration> RunDev(const std::string& folder, const std::string& started_in,
                                          bool is_local, int port = 5001) {
    Put(folder, port);
    return DevRegistration::Claim({Path(folder), Path(started_in), is_local}).value();
  }
  /// The path, or the error.
  [[nodiscard]] std::string Found() const {
    const Result<std::string> found =
        SearchClusterFile({Path("work"), Path("clone/build"), Path("etc/cluster.toml")});
    return found.ok() ? found.value() : found.status().message();
  }

  const storage::TempDirectory root_;
  const std::filesystem::path before_ = std::filesystem::current_path();
  std::optional<std::string> state_;
};

TEST_F(FindClusterFileTest, EachPlaceComesBeforeThoseThatWereFilledEarlier) {
  EXPECT_TRUE(Found().starts_with("there is no cluster file")) << Found();
  EXPECT_NE(Found().find(Path("etc/cluster.toml")), std::string::npos);
  std::string file = Put("etc");
  EXPECT_EQ(Found(), file);
  const auto far = RunDev("far", "far", false);
  EXPECT_EQ(Found(), Path("far/cluster.toml"));
  const auto near = RunDev("near", "work", false);
  EXPECT_EQ(Found(), Path("near/cluster.toml"));
  for (const char* folder : {"clone/data", "work/data", "work"}) {
    file = Put(folder);
    EXPECT_EQ(Found(), file);
  }
  const auto local = RunDev("local", "work", true);
  EXPECT_EQ(Found(), Path("local/cluster.toml"));
}

TEST_F(FindClusterFileTest, ADevIsFoundOnlyWhileItRunsAndHasItsFolderAlone) {
  setenv("XDG_STATE_HOME", "/dev/null", 1);
  auto dev = RunDev("work/cairn-dev", "work", false);
  EXPECT_EQ(Found(), Path("work/cairn-dev/cluster.toml"));
  EXPECT_EQ(DevRegistration::Claim({Path("work/cairn-dev")}).status().code(), Code::kUsage);
  EXPECT_EQ(Found(), Path("work/cairn-dev/cluster.toml"));
  dev.reset();
  EXPECT_TRUE(Found().starts_with("there is no cluster file")) << Found();
}

TEST_F(FindClusterFileTest, TheDevOfAnotherScriptIsNamedAndNotUsed) {
  const auto other = RunDev("other", "other", true);
  EXPECT_TRUE(Found().starts_with("there is no cluster file")) << Found();
  EXPECT_NE(Found().find(Path("other/cluster.toml")), std::string::npos);
}

TEST_F(FindClusterFileTest, WhatAnotherUserHasPutIntoAPublicFolderIsNotUsed) {
  constexpr uid_t kNobody = 65534;
  setenv("XDG_STATE_HOME", "/dev/null", 1);
  const std::string file = Put("work", 5001, kInitMarker);
  const auto dev = RunDev("work/cairn-dev", "work", true);
  if (::geteuid() != 0 || ::chown(file.c_str(), kNobody, kNobody) != 0 ||
      ::chown(Path("work/cairn-dev").c_str(), kNobody, kNobody) != 0) {
    GTEST_SKIP() << "only root can give a file away";
  }
  std::filesystem::permissions(Path("work"), std::filesystem::perms::owner_all);
  EXPECT_EQ(Found(), Path("work/cairn-dev/cluster.toml"));
  std::filesystem::permissions(Path("work"), std::filesystem::perms::all);
  Put("etc");
  EXPECT_TRUE(Found().starts_with(file + " belongs to another user")) << Found();
  ASSERT_EQ(::chown(file.c_str(), ::geteuid(), kNobody), 0);
  EXPECT_EQ(Found(), file);
}

TEST_F(FindClusterFileTest, NobodyGuessesBetweenTwoDevs) {
  const auto one = RunDev("one", "work", true);
  const auto two = RunDev("two", "work", true);
  EXPECT_TRUE(Found().starts_with("several `cairn dev` are running")) << Found();
}

TEST_F(FindClusterFileTest, AClientTakesTheFileOfTheDevThatItWouldReachAnyway) {
  const std::string file = Put("work/data");
  std::filesystem::current_path(Path("work"));
  const auto beside = RunDev("beside", "work", false, 6001);
  EXPECT_EQ(FindClusterFileForClient("").value(), file);
  const auto dev = RunDev("dev", "dev", false);
  EXPECT_EQ(FindClusterFileForClient("").value(), Path("dev/cluster.toml"));
  EXPECT_EQ(FindClusterFileForClient(file).value(), file);
  EXPECT_EQ(FindClusterFile("").value(), file);
}

TEST_F(FindClusterFileTest, AClientRefusesTheDevOfAnotherFolderAtThePortsOfItsOwnCluster) {
  const std::string file = Put("work", 5001, kInitMarker);
  std::filesystem::current_path(Path("work"));
  for (const bool is_local : {true, false}) {
    const auto other = RunDev("other", "other", is_local);
    const Status refused = FindClusterFileForClient("").status();
    EXPECT_EQ(refused.code(), Code::kUsage);
    EXPECT_NE(refused.message().find(Path("other/cluster.toml")), std::string::npos);
    EXPECT_EQ(FindClusterFileForClient(file).value(), file);
  }
  const auto own = RunDev("work/cairn-dev", "work", false);
  EXPECT_EQ(FindClusterFileForClient("").value(), Path("work/cairn-dev/cluster.toml"));
}

}  // namespace
}  // namespace cairn::config
