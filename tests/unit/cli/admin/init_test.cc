#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <sstream>

#include "cli/admin/admin_commands.h"
#include "config/cluster.h"
#include "config/own_key.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::cli {
namespace {

class InitVerbTest : public ::testing::Test {
 protected:
  InitVerbTest() { keys::InitSodium(); }

  int Init(std::vector<std::string> words) {
    words.insert(words.begin(), {"init", folder_});
    return Parse(words);
  }
  int Parse(const std::vector<std::string>& words) {
    CLI::App app;
    int code = -1;
    AddInit(&app, &code, {nullptr, &said_, &said_, nullptr});
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
    return code;
  }

  const storage::TempDirectory directory_;
  const std::string folder_ = directory_.Sub("new");
  const std::string file_ = folder_ + "/cluster.toml";
  std::ostringstream said_;
};

TEST_F(InitVerbTest, LocalNodesHaveAllPortsAndNeitherKeysNorFaults) {
  ASSERT_EQ(Init({"--nodes", "9", "--name", "a \"b\""}), 0) << said_.str();
  const config::Cluster cluster = config::LoadCluster(file_).value();
  EXPECT_EQ(cluster.name, "a \"b\"");
  ASSERT_EQ(cluster.nodes.size(), 9U);
  EXPECT_EQ(cluster.nodes[0].etcd_port, 2379);
  EXPECT_EQ(cluster.nodes[8].http_port, 8009);
  EXPECT_FALSE(cluster.has_keys() || cluster.allow_faults);
}

TEST_F(InitVerbTest, HostsGetKeysThatFitAndAFileThatAServiceCanRead) {
  const mode_t before = ::umask(077);
  const int code = Init({"--hosts", "a.example,b.example,a.example"});
  ::umask(before);
  ASSERT_EQ(code, 0) << said_.str();
  const config::Cluster cluster = config::LoadCluster(file_).value();
  EXPECT_EQ(cluster.nodes[1].client_port, 5001);
  EXPECT_EQ(cluster.nodes[2].client_port, 5002);
  EXPECT_TRUE(config::WithNodeKey(cluster, 3, folder_ + "/keys/node3.key").ok());
  EXPECT_EQ(config::WithClientKey(cluster, folder_ + "/keys/client.key")->own->link.public_key,
            cluster.clients.at(0).key);
  EXPECT_EQ(std::filesystem::status(file_).permissions(), std::filesystem::perms{0644});
  EXPECT_EQ(std::filesystem::status(folder_).permissions(), std::filesystem::perms{0755});
  EXPECT_NE(said_.str().find("/keys/node2.key b.example:\n"), std::string::npos) << said_.str();
}

TEST_F(InitVerbTest, ItWritesNothingBesideWhatAnEarlierClusterHasLeft) {
  for (const std::string name : {"cluster.toml", "keys/node2.key", "keys/client.key", "node3"}) {
    std::filesystem::create_directories(folder_ + "/keys");
    storage::WriteFile(folder_ + "/" + name, "mine");
    EXPECT_EQ(Init({"--keys"}), 2) << name;
    EXPECT_EQ(storage::ReadFile(folder_ + "/" + name), "mine");
    EXPECT_EQ(std::distance(std::filesystem::recursive_directory_iterator(folder_), {}), 2);
    std::filesystem::remove_all(folder_);
  }
}

TEST_F(InitVerbTest, ASecondHostIsNotTakenForTheFolder) {
  EXPECT_EQ(Parse({"init", "--hosts", "a.example", "b.example"}), 2);
  EXPECT_NE(said_.str().find("write --hosts a.example,b.example"), std::string::npos);
  EXPECT_EQ(Parse({"init", "--hosts", "a.example", folder_}), 0);
}

TEST_F(InitVerbTest, BadWordsLeaveNoFolder) {
  for (const char* hosts : {"a:5001", "a b", "0.0.0.0", "localhost,b", "a,b,c,d,e,f,g,h,i,j", ""}) {
    EXPECT_EQ(Init({"--hosts", hosts}), 2) << hosts;
  }
  EXPECT_EQ(Init({"--name", std::string(65, 'x')}), 2);
  EXPECT_FALSE(std::filesystem::exists(folder_));
}

}  // namespace
}  // namespace cairn::cli
