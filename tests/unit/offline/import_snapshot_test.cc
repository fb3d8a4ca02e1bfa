#include "offline/import_snapshot.h"

#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "core/chain/sha256.h"
#include "core/kv/leases.h"
#include "core/kv/store.h"
#include "offline/import_input.h"
#include "offline/import_rows.h"
#include "offline/import_users.h"
#include "tests/unit/formats/bolt/snapshot_sample.h"

namespace cairn::offline {
namespace {

using bolt::testing::Says;

class ImportSnapshotTest : public ::testing::Test {
 protected:
  [[nodiscard]] std::string Snapshot() const {
    const std::string file = bolt::testing::FileOf(etcd_.buckets);
    return file + std::string(ViewOf(chain::Sha256(file).bytes));
  }

  Result<ImportCounts> Read(const std::string& bytes, bool may_lack_checksum = false) {
    kv::MemoryTable index;
    table_ = {};
    EtcdSnapshotSource source(
        bolt::MemoryInput("sample", bytes), &index, [](auto, auto, auto) { return Status::Ok(); },
        may_lack_checksum);
    Result<ImportCounts> counts = RowImporter(&table_).Load(
        &source, [this](const std::string& fault) { faults_.push_back(fault); },
        [](const ImportCounts&) { return Status::Ok(); });
    remarks_ = source.remarks();
    users_ = source.users();
    return counts;
  }

  /// "key=value created/revision/version/lease" each.
  std::vector<std::string> Keys() {
    std::vector<std::string> keys;
    kv::Store(&table_).Scan("", "", [&](const api::Entry& entry) {
      keys.push_back(entry.key + "=" + entry.value + " " + std::to_string(entry.created) + "/" +
                     std::to_string(entry.revision) + "/" + std::to_string(entry.version) + "/" +
                     std::to_string(entry.lease));
      return true;
    });
    return keys;
  }

  bolt::testing::SampleStore etcd_;
  kv::MemoryTable table_;
  std::vector<std::string> faults_;
  SnapshotRemarks remarks_;
  SourceUsers users_;
};

TEST_F(ImportSnapshotTest, TheLastRecordOfAKeyIsItsState) {
  etcd_.Grant(7, 600);
  etcd_.Create("twice", "1", 2);
  etcd_.Create("again", "1", 3, 7);
  etcd_.Create("gone", "1", 4);
  etcd_.Delete("again", 5);
  etcd_.Put({.key = "twice", .value = "2", .revision = 6, .created = 2, .version = 2, .lease = 7});
  etcd_.Put({.key = "again", .revision = 6, .created = 6, .version = 1}, 1);
  etcd_.Delete("gone", 7);
  EXPECT_EQ(Read(Snapshot())->revision, 7U);
  EXPECT_EQ(Keys(), (std::vector<std::string>{"again= 6/6/1/0", "twice=2 2/6/2/7"}));
  EXPECT_EQ(kv::Leases(&table_).all().at(7).seconds, 600U);
  EXPECT_TRUE(remarks_.has_checksum);
}

TEST_F(ImportSnapshotTest, KeysBeyondOneBatchOfTheIndexAllCome) {
  for (Revision revision = 2; revision < 2502; ++revision) {
    etcd_.Create(std::to_string(revision), "", revision);
  }
  EXPECT_EQ(Read(Snapshot())->keys, 2500U);
}

TEST_F(ImportSnapshotTest, ACompactionMayBeAboveAllRecords) {
  EXPECT_EQ(Read(Snapshot())->revision, 1U);
  etcd_.Create("a", "", 2);
  etcd_.buckets["meta"]["finishedCompactRev"] = bolt::EncodeRecordKey({5});
  EXPECT_EQ(Read(Snapshot())->revision, 5U);
  etcd_.buckets["meta"]["scheduledCompactRev"] = bolt::EncodeRecordKey({9});
  EXPECT_EQ(Read(Snapshot())->revision, 9U);
}

TEST_F(ImportSnapshotTest, TheEmptyRecordOfABumpedRevisionIsNoKey) {
  etcd_.buckets["key"][bolt::EncodeRecordKey({1000})] = "";
  EXPECT_EQ(Read(Snapshot())->revision, 1000U);
  EXPECT_TRUE(Keys().empty());
}

TEST_F(ImportSnapshotTest, AllThatIsBeyondALimitIsNamedUnlessItWasReplaced) {
  const std::string longest(kMaxKeyBytes, 'k');
  etcd_.Grant(1, api::kMaxLeaseSeconds + 1);
  etcd_.Create(longest, std::string(kMaxValueBytes, 'v'), 2);
  etcd_.Create(longest + "a", "", 3);
  etcd_.Create(longest + "b", "", 4);
  etcd_.Create("large", std::string(kMaxValueBytes + 1, 'v'), 5);
  etcd_.Create("was large", std::string(kMaxValueBytes + 1, 'v'), 6);
  etcd_.Delete(longest + "a", 7);
  etcd_.Create("was large", "", 8);
  EXPECT_EQ(Read(Snapshot()).status().code(), Code::kUsage);
  ASSERT_EQ(faults_.size(), 3U);
  EXPECT_PRED2(Says, faults_[0], "lease 0000000000000001: its ttl");
  EXPECT_PRED2(Says, faults_[1], "revision 4: key \"kkk");
  EXPECT_PRED2(Says, faults_[1], "the key has 4097 bytes");
  EXPECT_PRED2(Says, faults_[2], "revision 5: key \"large\": the value has 1589249 bytes");
}

TEST_F(ImportSnapshotTest, KeepsUsersAndNamesEachOmission) {
  const auto user = [](const std::string& name, const std::string& cost) {
    const api::User entry{
        .roles = {"gone", "reader", "root"},
        .credentials = {.password_hash = "$2a$" + cost + "$" + std::string(53, '.')}};
    return std::pair(name, bolt::EncodeUserRecord(name, entry));
  };
  const std::vector<api::Grant> grants = {{api::Grant::Access::kRead, "a", "b"},
                                          {api::Grant::Access::kWrite, "c"}};
  etcd_.buckets["authUsers"] = {user("web", "10"), user("slow", "15"), user("node1", "10"),
                                user("ops", "10"), user("cairn:any-certificate", "10")};
  etcd_.buckets["authRoles"] = {{"reader", bolt::EncodeRoleRecord("reader", grants)}};
  ASSERT_TRUE(Read(Snapshot()).ok());
  EXPECT_FALSE(users_.is_enabled);
  etcd_.buckets["auth"]["authEnabled"] = "\x01";
  ASSERT_TRUE(Read(Snapshot()).ok());
  EXPECT_TRUE(users_.is_enabled);
  const ImportedUsers imported = ConvertUsers(users_.users, {"ops"}, "");
  EXPECT_EQ(imported.users_left_out,
            (std::vector<std::string>{"cairn:any-certificate", "node1", "ops"}));
  EXPECT_EQ(imported.passwords_left_out, std::vector<std::string>{"slow"});
  EXPECT_EQ(imported.notes.size(), 4U);
  EXPECT_EQ(imported.users.roles.at("reader").grants, grants);
  EXPECT_EQ(imported.users.FindUser("web")->roles.size(), 2U);
  EXPECT_TRUE(imported.users.FindUser("web")->credentials.token_hash.IsZero());
  users_.users.users.at("ops").roles.erase("root");
  EXPECT_FALSE(CheckNoRightsGained(users_.users, {{"ops", api::Role::kReader}}).ok());
  EXPECT_TRUE(CheckNoRightsGained(users_.users, {{"ops", api::Role::kReader, {"a"}}}).ok());
  EXPECT_TRUE(
      CheckNoRightsGained(users_.users, {{.name = "ops", .certificates = std::vector<Hash>()}})
          .ok());
  EXPECT_TRUE(ConvertUsers(users_.users, {}, "why").users == api::Users{});
}

TEST_F(ImportSnapshotTest, SaysWhatItLeavesOut) {
  etcd_.Create("orphan", "v", 2, 9);
  EXPECT_EQ(Read(bolt::testing::FileOf(etcd_.buckets)).status().code(), Code::kIntegrity);
  ASSERT_TRUE(Read(bolt::testing::FileOf(etcd_.buckets), /*may_lack_checksum=*/true).ok());
  EXPECT_FALSE(remarks_.has_checksum);
  EXPECT_EQ(remarks_.orphans.names, (std::vector<std::string>{"orphan"}));
  EXPECT_EQ(Keys(), (std::vector<std::string>{"orphan=v 2/2/1/0"}));
}

TEST_F(ImportSnapshotTest, AChangedByteOrAWrongEndIsRefused) {
  etcd_.Create("a", std::string(1000, 'v'), 2);
  const std::string whole = Snapshot();
  for (std::size_t at = 0; at < whole.size(); at += 13) {
    std::string changed = whole;
    changed[at] ^= 4;
    EXPECT_EQ(Read(changed).status().code(), Code::kIntegrity) << at;
  }
  EXPECT_EQ(Read(whole + "\n").status().code(), Code::kIntegrity);
  EXPECT_EQ(Read(whole.substr(0, whole.size() - 1)).status().code(), Code::kIntegrity);
}

TEST_F(ImportSnapshotTest, AnotherProgramsDatabaseIsRefused) {
  EXPECT_PRED2(Says, Read(bolt::testing::FileOf({{"logs", {}}})).status().message(),
               "not that of etcd");
  EXPECT_EQ(OpenImportInput("/", /*may_lack_checksum=*/false, nullptr).status().code(),
            Code::kUsage);
}

}  // namespace
}  // namespace cairn::offline
