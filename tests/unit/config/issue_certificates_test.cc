#include "config/issue_certificates.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/keys/authority.h"
#include "base/system/clock.h"
#include "config/clients.h"
#include "config/file_edit.h"
#include "config/init_keys.h"
#include "config/members_file.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::config {
namespace {

using CertificateState = IssuedCertificate::State;

class CertificatesTest : public ::testing::Test {
 protected:
  CertificatesTest() {
    Put("cluster.toml", "[cluster]\nname = \"\"\"\ndemo\"\"\"  # ours\n\n# The second.\n" +
                            NodeTable(2) + NodeTable(1));
  }
  static std::string NodeTable(int id) {
    const std::string n = std::to_string(id);
    return "[[node]]\nid = " + n + "\nhost = \"db" + n +
           ".example\"\nclient_port = 1\npeer_port = 2\netcd_port = 3\n";
  }
  void Put(const std::string& file, const std::string& text) const {
    std::ofstream(directory_.Sub(file)) << text;
  }
  [[nodiscard]] std::string Get(const std::string& file) const {
    return ReadTextFile(directory_.Sub(file)).value();
  }
  [[nodiscard]] keys::Authority Signer() const {
    return keys::Authority::Open({Get("certs/ca.pem"), Get("certs/ca.key")}).value();
  }
  [[nodiscard]] std::map<std::string, std::string> AllFiles() const {
    std::map<std::string, std::string> files;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_.Sub(""))) {
      files[entry.path()] = entry.is_directory() ? "" : ReadTextFile(entry.path()).value();
    }
    return files;
  }
  void ExpectRefused(const CertificateOptions& order, const std::string& words) const {
    const auto before = AllFiles();
    const std::string message = IssueCertificates(path_, order).status().message();
    EXPECT_NE(message.find(words), std::string::npos) << words << " / " << message;
    EXPECT_EQ(AllFiles(), before) << words;
  }
  void AddToCluster(const std::string& lines) const {
    std::string text = Get("cluster.toml");
    Put("cluster.toml", text.insert(text.find("name ="), lines));
  }

  storage::TempDirectory directory_;
  const std::string path_ = directory_.Sub("cluster.toml");
};

TEST_F(CertificatesTest, MakesAClusterOverANetworkUsable) {
  ASSERT_TRUE(InitKeys(path_).ok());
  EXPECT_FALSE(LoadCluster(path_).ok());
  ASSERT_TRUE(IssueCertificates(path_, {.clients = {"kube", "admin", "kube"}}).ok());
  const Result<Cluster> cluster = LoadCluster(path_);
  ASSERT_TRUE(cluster.ok()) << cluster.status().message();
  EXPECT_EQ(cluster->Find(2)->tls.certificate, directory_.Sub("certs/node2.pem"));
  EXPECT_EQ(cluster->Find(1)->tls.key, directory_.Sub("certs/node1.key"));
  EXPECT_EQ(cluster->Find(1)->tls.client_ca, directory_.Sub("certs/ca.pem"));
  ASSERT_EQ(cluster->clients.size(), 2U);
  EXPECT_EQ(cluster->clients[1].caller.role, api::Role::kWriter);
  EXPECT_EQ(AuthorText(cluster.value(), keys::AuthorOf(PlaceholderKey("kube"))), "kube");
  EXPECT_EQ(Signer().Verify(Get("certs/node2.pem"))->hosts,
            (std::vector<std::string>{"127.0.0.1", "::1", "db2.example", "localhost"}));
  EXPECT_NE(Get("cluster.toml").find("# ours\nhttp_client_ca = \"certs/ca.pem\"\n\n# The second."),
            std::string::npos);
  for (const auto& [file, mode] :
       {std::pair("certs", 0755), std::pair("certs/ca.key", 0600),
        std::pair("certs/kube.key", 0600), std::pair("certs/ca.pem", 0644)}) {
    EXPECT_EQ(static_cast<int>(std::filesystem::status(directory_.Sub(file)).permissions()), mode);
  }

  Members members;
  members.entries = ToMemberEntries(cluster.value());
  const std::string printed = FormatCluster(cluster.value(), members, "");
  EXPECT_NE(printed.find("http_client_ca = \"certs/ca.pem\"\n"), std::string::npos) << printed;
  EXPECT_NE(printed.find("name = \"kube\"\nrole"), std::string::npos) << printed;
}

TEST_F(CertificatesTest, AnotherRunAddsWhatIsMissingAndTouchesNothingElse) {
  ASSERT_TRUE(InitKeys(path_).ok());
  ASSERT_TRUE(IssueCertificates(path_, {.clients = {"kube"}}).ok());
  const auto before = AllFiles();
  EXPECT_FALSE(IssueCertificates(path_, {.clients = {"kube"}})->edited_file);
  EXPECT_EQ(AllFiles(), before);

  Put("cluster.toml", Get("cluster.toml") + NodeTable(3) + "key = \"" +
                          keys::NewLinkKeys().public_key.ToBase64() + "\"");
  const auto given = IssueCertificates(
      path_,
      {.clients = {"ann"}, .role = "reader", .access = {.name = "", .read_prefixes = {"a/"}}});
  ASSERT_TRUE(given.ok()) << given.status().message();
  EXPECT_EQ(LoadCluster(path_)->clients.back().caller.read_prefixes,
            std::vector<std::string>{"a/"});
  EXPECT_EQ(given->nodes.at(3).state, CertificateState::kNew);
  EXPECT_EQ(LoadCluster(path_)->clients.back().caller.role, api::Role::kReader);
  for (const auto& [file, text] : before) {
    EXPECT_TRUE(file == path_ || AllFiles().at(file) == text) << file;
  }
}

TEST_F(CertificatesTest, RenewsWhatEndsSoonOrLacksAHostAndKeepsItsHosts) {
  ASSERT_TRUE(InitKeys(path_).ok());
  ASSERT_TRUE(IssueCertificates(path_, {.clients = {"kube"}}).ok());
  const auto now = static_cast<std::int64_t>(system::WallNow() / kSecond);
  Put("certs/kube.pem",
      Signer().Renew(Get("certs/kube.pem"), {"kube", {}, {now - 9000, now + 1000}}));
  const std::string key = Get("certs/kube.key");
  const auto soon = IssueCertificates(path_, {});
  EXPECT_EQ(soon->clients.at("kube").state, CertificateState::kRenewed);
  EXPECT_EQ(soon->nodes.at(1).state, CertificateState::kKept);
  EXPECT_EQ(Get("certs/kube.key"), key);

  EXPECT_EQ(IssueCertificates(path_, {.hosts = {"LB.example"}})->nodes.at(1).state,
            CertificateState::kRenewed);
  std::filesystem::remove(directory_.Sub("certs/node1.key"));  // It is on its own machine.
  const auto all = IssueCertificates(path_, {.days = kAuthorityDays, .renew = true});
  EXPECT_EQ(all->nodes.at(1).state, CertificateState::kRenewed);
  EXPECT_LE(all->nodes.at(1).expires_at, Signer().validity().not_after);
  EXPECT_EQ(Signer().Verify(Get("certs/node1.pem"))->hosts.at(3), "lb.example");
}

TEST_F(CertificatesTest, ARefusalChangesNothing) {
  ExpectRefused({}, "run `cairn keys init` first");
  ASSERT_TRUE(InitKeys(path_).ok());
  for (const char* name : {"ca", "node3", "../x", "a\"b", ""}) {
    ExpectRefused({.clients = {name}}, "can't be a client");
  }
  ExpectRefused({.hosts = {"lb:2379"}}, "is no host");
  ExpectRefused({.days = 0}, "1 to 3650 days");
  ExpectRefused({.clients = {"admin"}, .role = "reader"}, "has the role admin");
  ExpectRefused({.clients = {"ann"}, .role = "root"}, "no role");

  ASSERT_TRUE(IssueCertificates(path_, {}).ok());
  Put("certs/ann.key", "somebody's");
  ExpectRefused({.clients = {"ann"}}, "ann.key is in the way");
  Put("certs/ca.key", Get("certs/node1.key"));
  ExpectRefused({}, "the key is not that of");
  std::filesystem::remove(directory_.Sub("certs/ca.key"));
  ExpectRefused({}, "run this where both files");
  std::filesystem::remove_all(directory_.Sub("certs"));
  ExpectRefused({}, "run this where both files");
}

TEST_F(CertificatesTest, CertificatesFromElsewhereStay) {
  ASSERT_TRUE(InitKeys(path_).ok());
  AddToCluster("http_cert = \"a.pem\"\nhttp_key = \"a.key\"\n");
  const std::string text = Get("cluster.toml");
  AddToCluster("http_client_ca = \"theirs.pem\"\n");
  ExpectRefused({}, "has another authority");
  Put("cluster.toml", text);
  EXPECT_EQ(IssueCertificates(path_, {})->nodes.at(1).state, CertificateState::kExternal);
  EXPECT_EQ(LoadCluster(path_)->nodes[0].tls.certificate, directory_.Sub("a.pem"));
}

TEST_F(CertificatesTest, AnAuthorityNeedsKeysAndTls) {
  const auto error = [this] { return LoadCluster(path_).status().message(); };
  Put("cluster.toml",
      "[cluster]\nname = \"x\"\nhttp_client_ca = \"ca.pem\"\n[[node]]\nid = 1\nhost = \"::1\"\n"
      "client_port = 1\npeer_port = 2\netcd_port = 3\n");
  EXPECT_NE(error().find(":3: http_client_ca needs a cluster with keys"), std::string::npos);
  ASSERT_TRUE(InitKeys(path_).ok());
  EXPECT_NE(error().find(":3: http_client_ca needs TLS, and node 1"), std::string::npos);
}

TEST_F(CertificatesTest, AClientNeedsAKeyATokenOrAnAuthority) {
  ASSERT_TRUE(InitKeys(path_).ok());
  AddToCluster("http_cert = \"a.pem\"\nhttp_key = \"a.key\"\n");
  const std::string text = Get("cluster.toml") + "[[client]]\nname = \"ann\"\nrole = \"reader\"\n";
  Put("cluster.toml", text + "token_sha256 = \"" + std::string(64, 'a') + "\"\n");
  EXPECT_TRUE(LoadCluster(path_).ok());
  Put("cluster.toml", text);
  EXPECT_NE(LoadCluster(path_).status().message().find("`cairn keys certs ann`"),
            std::string::npos);
  ASSERT_TRUE(IssueCertificates(path_, {.clients = {"ann"}}).ok());
  EXPECT_EQ(LoadCluster(path_)->clients.back().caller.role, api::Role::kReader);
}

}  // namespace
}  // namespace cairn::config
