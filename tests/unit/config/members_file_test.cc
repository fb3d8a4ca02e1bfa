#include "config/members_file.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::config {
namespace {

class MembersFileTest : public ::testing::Test {
 protected:
  MembersFileTest() {
    file_.path = directory_.Sub("cluster.toml");
    file_.name = "a \"name\" \\ of ours";
    file_.nodes = {NodeAt(1, "db1.example.org"), NodeAt(2, "db2.example.org")};
    members_.changed_slot = 9;
    members_.entries = {ToMember(file_.nodes[1]), ToMember(NodeAt(4, "db4.example.org"))};
  }

  static NodeAddress NodeAt(NodeId id, const std::string& host) {
    return {id, host, 5001, 5101, 8001, 0, keys::NewLinkKeys().public_key};
  }
  Result<Cluster> WriteAndLoad() {
    storage::WriteFile(file_.path, FormatCluster(file_, members_, cluster_key_));
    return LoadCluster(file_.path);
  }

  storage::TempDirectory directory_;
  Cluster file_;
  Members members_;
  const std::string cluster_key_ = "cairn/" + std::string(64, 'a');
};

TEST_F(MembersFileTest, AWrittenFileHasTheMembersAndTheOldSettings) {
  file_.default_tls = {directory_.Sub("http.pem"), "/etc/http.key"};
  file_.nodes[0].tls = file_.nodes[1].tls = file_.default_tls;
  file_.nodes[1].http_urls = {"https://db2.example.org"};
  file_.allow_faults = true;
  file_.etcd_progress_seconds = 5;
  const keys::PublicKey key = keys::NewLinkKeys().public_key;
  Hash token;
  token.bytes[0] = 1;
  file_.clients = {{key, {"bill", api::Role::kReader, {"a/", "b\n"}, keys::AuthorOf(key), token}}};

  const Result<Cluster> read = WriteAndLoad();
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->name, file_.name);
  EXPECT_EQ(read->cluster_key, cluster_key_);
  EXPECT_TRUE(read->allow_faults);
  EXPECT_EQ(read->etcd_progress_seconds, 5U);
  ASSERT_EQ(read->nodes.size(), 2U);
  EXPECT_EQ(ToMember(read->nodes[0]), members_.entries[0]);
  EXPECT_EQ(ToMember(read->nodes[1]), members_.entries[1]);
  EXPECT_EQ(read->nodes[0].http_urls, file_.nodes[1].http_urls);
  EXPECT_EQ(read->nodes[1].tls.certificate, directory_.Sub("http.pem"));
  EXPECT_EQ(read->nodes[1].tls.key, "/etc/http.key");
  ASSERT_EQ(read->clients.size(), 1U);
  EXPECT_TRUE(read->clients[0].caller == file_.clients[0].caller);
}

TEST_F(MembersFileTest, AMemberWhoseCertificateIsUnknownDoesNotSpoilTheFile) {
  file_.nodes[0].tls = {"/one.pem", "/one.key"};
  file_.nodes[1].tls = {"/two.pem", "/two.key"};
  const Result<Cluster> read = WriteAndLoad();
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->Find(2)->tls.certificate, "/two.pem");
  EXPECT_EQ(read->Find(2)->http_port, 8001);
  EXPECT_EQ(read->Find(4)->http_port, 0);
}

TEST_F(MembersFileTest, ANodesOwnCertificateStaysItsOwn) {
  file_.nodes.erase(file_.nodes.begin());
  file_.nodes[0].tls = {"/two.pem", "/two.key"};
  for (const keys::TlsFiles& default_tls : {keys::TlsFiles{}, keys::TlsFiles{"/a.pem", "/a.key"}}) {
    file_.default_tls = default_tls;
    const Result<Cluster> read = WriteAndLoad();
    ASSERT_TRUE(read.ok()) << read.status().message();
    EXPECT_EQ(read->Find(2)->tls.key, "/two.key");
    EXPECT_EQ(read->Find(4)->tls.key, default_tls.key);
  }
}

TEST_F(MembersFileTest, TheFileAddsWhatTheTableLacks) {
  members_.entries = {{.id = 1}, ToMember(file_.nodes[1]), {.id = 3}};
  members_.entries[1].address.host = "moved.example.org";
  members_.entries[1].address.key = {};
  const std::vector<NodeAddress> nodes = ResolveNodes(members_, file_);
  ASSERT_EQ(nodes.size(), 2U);
  EXPECT_EQ(nodes[0].host, "db1.example.org");
  EXPECT_EQ(nodes[1].host, "moved.example.org");
  EXPECT_EQ(nodes[1].key, file_.nodes[1].key);
}

TEST(MayServeEtcdTest, ANewNodeGetsAPlainPortOnlyIfAnotherNodeHasOne) {
  Cluster file;
  file.insecure = true;
  file.nodes = {{.id = 1, .host = "127.0.0.1", .etcd_port = 2379}};
  const NodeAddress added{.id = 2, .host = "db2", .http_port = 8001, .etcd_port = 2379};
  EXPECT_NE(FormatNode(added, file).find("\n# etcd_port"), std::string::npos);
  file.nodes[0].host = "db1";
  EXPECT_NE(FormatNode(added, file).find("\netcd_port"), std::string::npos);
  EXPECT_NE(FormatNode(added, file).find("\n# http_port"), std::string::npos);
}

}  // namespace
}  // namespace cairn::config
