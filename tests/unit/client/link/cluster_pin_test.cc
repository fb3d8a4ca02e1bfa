#include "client/link/cluster_pin.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::client {
namespace {

namespace fs = std::filesystem;

class AcquaintanceTest : public ::testing::Test {
 protected:
  AcquaintanceTest() {
    cluster_.path = "/etc/cairn/cluster.toml";
    cluster_.name = "test";
    cluster_.nodes.push_back({1, "127.0.0.1", 5001, 5101});
    one_.bytes[0] = 0xab;
    two_.bytes[31] = 0x01;
  }

  storage::TempDirectory directory_;
  config::Cluster cluster_;
  Hash one_;
  Hash two_;
};

TEST_F(AcquaintanceTest, IsKeptForEachClusterFileAndStays) {
  const ClusterPin here(cluster_, directory_.Sub("a/b"));
  EXPECT_EQ(here.Load(), std::nullopt);
  here.Save(one_);
  EXPECT_EQ(here.Load(), one_);
  here.Save(two_);
  EXPECT_EQ(here.Load(), one_) << "the first one is believed";
  config::Cluster other = cluster_;
  other.path = "/etc/cairn/other.toml";
  EXPECT_EQ(ClusterPin(other, directory_.Sub("a/b")).Load(), std::nullopt);
  other = cluster_;
  other.name = "another name, another cluster";
  EXPECT_EQ(ClusterPin(other, directory_.Sub("a/b")).Load(), std::nullopt);
  EXPECT_EQ(std::distance(fs::directory_iterator(directory_.Sub("a/b")), {}), 1)
      << "no draft is left";
  fs::remove(here.path());
  here.Save(two_);
  EXPECT_EQ(here.Load(), two_) << "a person has removed it";
}

TEST_F(AcquaintanceTest, OutlastsAChangeOfTheNodesInTheFile) {
  const ClusterPin before(cluster_, directory_.path());
  before.Save(one_);
  EXPECT_FALSE(before.LoadEarlier().has_value());
  cluster_.nodes = {{4, "127.0.0.1", 5004, 5104}, {9, "127.0.0.1", 5009, 5109}};
  const ClusterPin after(cluster_, directory_.path());
  EXPECT_EQ(after.Load(), std::nullopt);
  const std::optional<EarlierCluster> earlier = after.LoadEarlier();
  ASSERT_TRUE(earlier.has_value());
  EXPECT_EQ(earlier->formed, one_);
  EXPECT_EQ(earlier->pin_path, before.path());
  EXPECT_EQ(earlier->new_genesis, chain::MakeGenesis(config::ParametersOf(cluster_))->hash);
  cluster_.name = "another name";
  EXPECT_FALSE(ClusterPin(cluster_, directory_.path()).LoadEarlier().has_value());
}

TEST_F(AcquaintanceTest, WhereNothingCanBeKeptNothingIsKnown) {
  const ClusterPin nowhere(cluster_, "");
  nowhere.Save(one_);
  EXPECT_EQ(nowhere.Load(), std::nullopt);
  EXPECT_EQ(nowhere.path(), "");
  const ClusterPin blocked(cluster_, "/dev/null/cairn");
  blocked.Save(one_);
  EXPECT_EQ(blocked.Load(), std::nullopt);
}

TEST_F(AcquaintanceTest, WhatIsNoHashIsNotBelieved) {
  const ClusterPin here(cluster_, directory_.path());
  for (const char* text :
       {"", "abc", "zz00000000000000000000000000000000000000000000000000000000000000"}) {
    std::ofstream(here.path(), std::ios::trunc) << text;
    EXPECT_EQ(here.Load(), std::nullopt) << text;
  }
}

TEST_F(AcquaintanceTest, TheDirectoryIsThatOfTheDesktopsStandard) {
  setenv("HOME", "/home/ann", 1);
  unsetenv("XDG_STATE_HOME");
  EXPECT_EQ(StateDirectory("clusters"), "/home/ann/.local/state/cairn/clusters");
  setenv("XDG_STATE_HOME", "relative", 1);
  EXPECT_EQ(StateDirectory("clusters"), "/home/ann/.local/state/cairn/clusters");
  setenv("XDG_STATE_HOME", "/state", 1);
  EXPECT_EQ(StateDirectory("clusters"), "/state/cairn/clusters");
  unsetenv("XDG_STATE_HOME");
  unsetenv("HOME");
  EXPECT_EQ(StateDirectory("clusters"), "");
}

}  // namespace
}  // namespace cairn::client
