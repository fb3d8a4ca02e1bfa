#include "config/add_entry.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "config/file_edit.h"
#include "config/init_keys.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::config {
namespace {

class AddEntryTest : public ::testing::Test {
 protected:
  static constexpr char kNode[] =
      "[[node]]\r\nid = 1\r\nhost = \"\"\"\r\ndb1\"\"\"\r\nclient_port = 5001 # ours\r\npeer_port "
      "= 5002";

  void Begin(const std::string& cluster_table) {
    std::ofstream(path_) << cluster_table << kNode;
    ASSERT_TRUE(InitKeys(path_).ok());
  }
  Status Write(NodeId id, const std::string& host) {
    const Result<PlannedEntry> entry = PlanNodeEntry(LoadCluster(path_).value(), id, {host});
    return entry.ok() ? WriteNodeEntry(path_, entry->node, key_) : entry.status();
  }

  storage::TempDirectory directory_;
  const std::string path_ = directory_.Sub("cluster.toml");
  const std::string key_ = "cairn/" + std::string(64, 'a');
};

TEST_F(AddEntryTest, ANewNodeGetsFreePortsAndAKeyAndAMovedNodeKeepsBoth) {
  Begin("[cluster]\r\nname = \"demo\"\r\n");
  const NodeAddress before = LoadCluster(path_)->nodes.front();
  ASSERT_TRUE(Write(2, "DB1").ok());
  ASSERT_TRUE(Write(1, "db9").ok());
  const Cluster file = LoadCluster(path_).value();
  EXPECT_EQ(file.cluster_key, key_);
  EXPECT_EQ(file.Find(1)->host, "db9");
  EXPECT_EQ(file.Find(1)->key, before.key);
  EXPECT_EQ(file.Find(2)->client_port, 5003);
  EXPECT_EQ(file.Find(2)->peer_port, 5004);
  EXPECT_EQ(file.Find(2)->key, keys::LoadKeyFile(NodeKeyPath(file, 2))->link.public_key);
  EXPECT_NE(ReadTextFile(path_)->find("client_port = 5001 # ours\r\n"), std::string::npos);
}

TEST_F(AddEntryTest, ANewNodeServesTlsOnlyIfTheClusterTableHasACertificate) {
  const std::string tls = "http_cert = \"a.pem\"\nhttp_key = \"a.key\"\n";
  for (const NodeId nodes : {1U, 2U}) {
    for (const bool is_shared : {false, true}) {
      SCOPED_TRACE(::testing::Message() << nodes << " nodes, shared: " << is_shared);
      std::string text = "[cluster]\nname = \"demo\"\n" + (is_shared ? tls : "");
      for (NodeId id = 1; id <= nodes; ++id) {
        text += "[[node]]\nid = " + std::to_string(id) + "\nhost = \"db" + std::to_string(id) +
                "\"\nclient_port = 1\npeer_port = 2\nhttp_port = 3\netcd_port = 4\nkey = \"" +
                keys::NewLinkKeys().public_key.ToBase64() + "\"\n" + (is_shared ? "" : tls);
      }
      std::ofstream(path_) << text;
      ASSERT_EQ(Write(3, "db3").message(), "");
      const Result<Cluster> file = LoadCluster(path_);
      ASSERT_EQ(file.status().message(), "");
      EXPECT_EQ(file->Find(3)->tls.enabled(), is_shared);
      EXPECT_EQ(file->Find(3)->http_port, is_shared ? 3 : 0);
      EXPECT_EQ(file->Find(3)->etcd_port, is_shared ? 4 : 0);
    }
  }
}

TEST_F(AddEntryTest, AFileWithoutATableHeaderIsLeftUnchanged) {
  Begin("cluster.name = \"demo\"\r\n");
  const std::string before = ReadTextFile(path_).value();
  EXPECT_EQ(Write(2, "db2").code(), Code::kUsage);
  EXPECT_EQ(ReadTextFile(path_).value(), before);
}

}  // namespace
}  // namespace cairn::config
