#include "config/listen.h"

#include <gtest/gtest.h>

namespace cairn::config {
namespace {

TEST(ListenTest, TheRulesForHostsBeyondLoopbackHoldForTheAddressOfThePorts) {
  Cluster cluster;
  cluster.nodes = {{.id = 1, .host = "127.0.0.1"}};
  const auto allows = [&cluster](const char* at) { return CheckListen(cluster, 1, at).ok(); };
  EXPECT_TRUE(allows("") && allows("127.0.0.2") && allows("::1"));
  EXPECT_FALSE(allows("0.0.0.0")) << "there are no keys";
  cluster.insecure = true;
  EXPECT_TRUE(allows("0.0.0.0") && allows("::") && allows("db1") && allows("2001:db8::1"));
  EXPECT_FALSE(allows("0.0.0.0:5001") || allows("[::]") || allows("*"));
  cluster.insecure = false;
  cluster.nodes[0].key = keys::PublicKey{};
  EXPECT_TRUE(allows("0.0.0.0"));
  cluster.nodes[0].etcd_port = 2379;
  EXPECT_FALSE(allows("0.0.0.0")) << "tokens would travel in the clear";
  cluster.nodes[0].tls = {"http.pem", "http.key"};
  EXPECT_TRUE(allows("0.0.0.0"));
  cluster.plain_links = true;
  EXPECT_FALSE(allows("0.0.0.0"));
}

TEST(ListenTest, HttpChecksUsersOnlyOnLoopbackWithoutKeysAndWithoutInsecure) {
  Cluster cluster;
  cluster.nodes.emplace_back();
  EXPECT_TRUE(HttpChecksUsers(cluster, ""));
  EXPECT_TRUE(HttpChecksUsers(cluster, "127.0.0.2"));
  EXPECT_FALSE(HttpChecksUsers(cluster, "0.0.0.0"));
  cluster.insecure = true;
  EXPECT_FALSE(HttpChecksUsers(cluster, ""));
  cluster.insecure = false;
  cluster.nodes.front().key.emplace();
  EXPECT_FALSE(HttpChecksUsers(cluster, ""));
}

}  // namespace
}  // namespace cairn::config
