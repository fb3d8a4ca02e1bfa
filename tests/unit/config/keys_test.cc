// Keys and clients of a cluster file: reading them, finding this process's own, and making them.

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "config/init_keys.h"
#include "config/own_key.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::config {
namespace {

constexpr char kTwoNodes[] =
    "# three machines\n[cluster]\nname = \"demo\"  # ours\n\n[[node]]\nid = 1\nhost = "
    "\"10.0.0.1\"\n"
    "client_port = 5001\npeer_port = 5101\n\n[[node]]\nhost = \"10.0.0.2\"\nclient_port = 5001\n"
    "id = 2  # the second\npeer_port = 5101\n";

class KeysTest : public ::testing::Test {
 protected:
  KeysTest() {
    ::unsetenv("CAIRN_KEY");
    ::setenv("XDG_CONFIG_HOME", directory_.Sub("config").c_str(), 1);
    std::ofstream(path_) << kTwoNodes;
  }
  ~KeysTest() override { ::unsetenv("XDG_CONFIG_HOME"); }
  [[nodiscard]] std::string Text() const {
    std::ifstream file(path_);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  /// The complaint about the file with these lines at its end.
  [[nodiscard]] std::string ErrorWith(const std::string& lines) const {
    const std::string before = Text();
    std::ofstream(path_) << before << lines;
    const Result<Cluster> cluster = LoadCluster(path_);
    std::ofstream(path_) << before;
    return cluster.ok() ? "" : cluster.status().message();
  }

  storage::TempDirectory directory_;
  const std::string path_ = directory_.Sub("cluster.toml");
};

TEST_F(KeysTest, GiveKeysMakesAnOpenClusterUsable) {
  EXPECT_FALSE(LoadCluster(path_).ok());
  const Result<CreatedKeyFiles> given = InitKeys(path_);
  ASSERT_TRUE(given.ok()) << given.status().message();
  const Result<Cluster> cluster = LoadCluster(path_);
  ASSERT_TRUE(cluster.ok()) << cluster.status().message();
  ASSERT_EQ(cluster->clients.size(), 1U);
  EXPECT_EQ(cluster->clients[0].caller.name, "admin");
  EXPECT_EQ(cluster->clients[0].caller.role, api::Role::kAdmin);
  for (const NodeId node : {1, 2}) {
    const Result<Cluster> own = WithNodeKey(cluster.value(), node, "");
    ASSERT_TRUE(own.ok()) << own.status().message();
    EXPECT_EQ(own->own->name, "node" + std::to_string(node));
  }
  EXPECT_EQ(WithClientKey(cluster.value(), "")->own->name, "admin");
  // Comments and order stay.
  EXPECT_NE(Text().find("# three machines\n"), std::string::npos);
  EXPECT_NE(Text().find("id = 2  # the second\nkey = "), std::string::npos);
  EXPECT_FALSE(InitKeys(path_).ok());
}

TEST_F(KeysTest, NothingHasChangedWhenKeysCanNotBeGiven) {
  std::filesystem::create_directory(directory_.Sub("keys"));
  std::ofstream(directory_.Sub("keys") + "/node2.key") << "precious";
  EXPECT_FALSE(InitKeys(path_).ok());
  EXPECT_EQ(Text(), kTwoNodes);
  EXPECT_FALSE(std::filesystem::exists(directory_.Sub("keys") + "/node1.key"));
  std::ifstream kept(directory_.Sub("keys") + "/node2.key");
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(kept), {}), "precious");
}

TEST_F(KeysTest, ANodeNeedsItsOwnKey) {
  ASSERT_TRUE(InitKeys(path_).ok());
  const Cluster cluster = LoadCluster(path_).value();
  const Result<Cluster> swapped = WithNodeKey(cluster, 1, directory_.Sub("keys") + "/node2.key");
  EXPECT_NE(swapped.status().message().find("is not that of node 1"), std::string::npos);
  std::filesystem::remove(directory_.Sub("keys") + "/client.key");
  const std::string missing = WithClientKey(cluster, "").status().message();
  EXPECT_NE(missing.find("cairn keys new"), std::string::npos);
  // The person's own folder comes last.
  std::filesystem::create_directories(directory_.Sub("config") + "/cairn");
  ASSERT_TRUE(
      keys::SaveKeyFile(directory_.Sub("config") + "/cairn/client.key", keys::NewKeyFile("me"))
          .ok());
  EXPECT_EQ(WithClientKey(cluster, "")->own->name, "me");
}

TEST_F(KeysTest, MistakesInClientsAreNamedWithTheirLine) {
  ASSERT_TRUE(InitKeys(path_).ok());
  const std::string key = keys::NewLinkKeys().public_key.ToBase64();
  const std::string head = "\n[[client]]\nname = \"bill\"\nkey = \"" + key + "\"\n";
  EXPECT_EQ(ErrorWith(head + "role = \"writer\"\nprefixes = [\"bills/\"]\n"), "");
  EXPECT_NE(ErrorWith(head).find("has no key \"role\""), std::string::npos);
  EXPECT_NE(ErrorWith(head + "role = \"root\"\n").find("no role \"root\""), std::string::npos);
  EXPECT_NE(ErrorWith(head + "role = \"writer\"\nprefixes = []\n").find("1 to 64"),
            std::string::npos);
  EXPECT_NE(ErrorWith(head + "role = \"admin\"\nprefixes = [\"a\"]\n").find("admin may do"),
            std::string::npos);
  EXPECT_NE(ErrorWith(head + "role = \"reader\"\n" + head + "role = \"reader\"\n").find("another"),
            std::string::npos);
  EXPECT_NE(ErrorWith("\n[[client]]\nname = \"bill\"\nkey = \"AAAA\"\n").find("not a public key"),
            std::string::npos);
  EXPECT_NE(ErrorWith(head + "role = \"reader\"\ntoken_sha256 = \"secret\"\n").find("keys token"),
            std::string::npos);
}

TEST_F(KeysTest, ATokenBelongsToOneClient) {
  ASSERT_TRUE(InitKeys(path_).ok());
  const std::string token = "token_sha256 = \"" + std::string(64, 'a') + "\"\n";
  std::ofstream(path_, std::ios::app) << token;  // the admin's
  EXPECT_EQ(LoadCluster(path_)->clients[0].caller.token_hash.Hex(), std::string(64, 'a'));
  const std::string other = "\n[[client]]\nname = \"bill\"\nkey = \"" +
                            keys::NewLinkKeys().public_key.ToBase64() + "\"\nrole = \"reader\"\n";
  EXPECT_EQ(ErrorWith(other), "");
  EXPECT_NE(ErrorWith(other + token).find("or token as another client"), std::string::npos);
}

TEST_F(KeysTest, OverANetworkHttpNeedsKeysAndACertificate) {
  ASSERT_TRUE(InitKeys(path_).ok());
  std::string text = Text();
  text.insert(text.find("id = 1"), "http_port = 8001\n");
  std::ofstream(path_) << text;
  EXPECT_NE(LoadCluster(path_).status().message().find("http_cert"), std::string::npos);
  const auto with = [&](const std::string& line) {
    std::string more = text;
    std::ofstream(path_) << more.insert(more.find("name ="), line);
    return LoadCluster(path_);
  };
  EXPECT_NE(with("http_cert = \"a.pem\"\n").status().message().find("\"http_key\""),
            std::string::npos);
  const Result<Cluster> cluster = with("http_cert = \"a.pem\"\nhttp_key = \"/etc/a.key\"\n");
  ASSERT_TRUE(cluster.ok()) << cluster.status().message();
  EXPECT_EQ(cluster->nodes[1].tls.certificate, directory_.Sub("a.pem"));
  EXPECT_EQ(cluster->nodes[1].tls.key, "/etc/a.key");
}

}  // namespace
}  // namespace cairn::config
