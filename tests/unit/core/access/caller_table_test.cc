#include "core/access/caller_table.h"

#include <gtest/gtest.h>

#include "api/permission.h"
#include "api/transaction_format.h"

namespace cairn::access {
namespace {

using TableEditKind = api::UserEdit::Kind;

class CallerTableTest : public testing::Test {
 protected:
  CallerTableTest() {
    file_.clients[{9}] = {"ops", api::Role::kAdmin, {}, AuthorOf("ops", {9}), {{9}}};
    Change(
        {{.user = "ann", .credentials = {.key = {1}, .token_hash = {{1}}, .certificates = {{{1}}}}},
         {TableEditKind::kAddRole, {}, "r"},
         {TableEditKind::kGrantRole, "ann", "r"}});
  }

  void Change(const std::vector<api::UserEdit>& edits) {
    ASSERT_TRUE(api::ApplyUserEdits(edits, &users_).ok());
  }
  void Allow(api::Grant::Access access, const std::string& prefix) {
    Change({{TableEditKind::kGrant, {}, "r", api::GrantOnPrefix(access, prefix)}});
  }
  CallerTable Table(Startup startup = Startup::kDone) {
    return {file_, users_, startup, ++number_};
  }
  bool AnnMay(const api::CallBody& call) {
    return api::CheckPermission(*Table().ForKey({1}), call).ok();
  }
  static api::Write TxnOf(const api::Transaction& transaction) {
    return {{.op = Op::kTxn, .value = api::EncodeTransaction(transaction)}};
  }

  FileAccess file_;
  api::Users users_;
  std::uint64_t number_ = 0;
};

TEST_F(CallerTableTest, AUserWithoutGrantsHasNoKeys) {
  EXPECT_FALSE(AnnMay(api::Read{"a"}));
  EXPECT_FALSE(AnnMay(api::RangeCall{}));
  EXPECT_FALSE(AnnMay(api::Write{{.key = "a"}}));
  EXPECT_FALSE(AnnMay(api::BackupCall{}));
  EXPECT_TRUE(AnnMay(api::UsersCall{.user = "ann"}) && AnnMay(api::UsersCall{.role = "r"}));
  EXPECT_FALSE(AnnMay(api::UsersCall{}) || AnnMay(api::UsersCall{.user = "ops", .role = "r"}));
  EXPECT_FALSE(AnnMay(api::UsersCall{.user = "ann", .with_secrets = true}));
}

TEST_F(CallerTableTest, WritingDoesNotImplyReading) {
  Allow(api::Grant::Access::kWrite, "");
  EXPECT_TRUE(AnnMay(TxnOf({.then = {api::TxnPut{"a"}, api::TxnDelete{{"b", "c"}}}})));
  EXPECT_FALSE(AnnMay(api::Read{"a"}));
  EXPECT_FALSE(AnnMay(TxnOf({.compares = {api::RevisionIs("a", 0)}})));
  EXPECT_FALSE(AnnMay(TxnOf({.then = {api::TxnPut{.key = "a", .previous = true}}})));
  EXPECT_FALSE(AnnMay(TxnOf({.otherwise = {api::TxnDelete{{"a"}, true}}})));
  EXPECT_FALSE(api::MaySee(*Table().ForKey({1}), TxnOf({.then = {api::TxnPut{"a"}}}).request));
}

TEST_F(CallerTableTest, AReaderOfAllKeysSeesNoHashUnlessItMayBackUp) {
  Allow(api::Grant::Access::kReadWrite, "");
  EXPECT_FALSE(AnnMay(api::BackupCall{}) || AnnMay(api::Write{{.op = Op::kAuth}}));
  Change({{TableEditKind::kGrantRole, "ann", std::string(api::kBackupRole)}});
  EXPECT_TRUE(AnnMay(api::BackupCall{}));
  EXPECT_FALSE(api::MaySee(*Table().ForKey({1}), {.op = Op::kAuth}));
  EXPECT_NE(Table().List({})->users.at("ops").credentials.token_hash, Hash{{9}});
}

TEST_F(CallerTableTest, AnOpenCallEndsWithItsOwnCredentialOnly) {
  const CallerTable before = Table();
  std::vector<api::CallerPtr> callers = {before.ForKey({1}), before.ForTokenHash({{1}}),
                                         before.ForCertificate("ann", {{1}})};
  Change(
      {{.kind = TableEditKind::kSetSecret, .user = "ann", .credentials = {.token_hash = {{2}}}}});
  EXPECT_TRUE(Table().Refresh(callers.data()).ok() && Table().Refresh(&callers[2]).ok());
  EXPECT_EQ(Table().Refresh(&callers[1]).code(), Code::kDenied);
  Change({{.kind = TableEditKind::kSetCertificates,
           .user = "ann",
           .credentials = {.certificates = {{{2}}}}}});
  EXPECT_EQ(Table().Refresh(&callers[2]).code(), Code::kDenied);
}

TEST_F(CallerTableTest, AStartingNodeAdmitsOnlyFileClients) {
  const CallerTable table = Table(Startup::kWithUsers);
  EXPECT_NE(table.ForKey({9}), nullptr);
  EXPECT_FALSE(table.ForKey({1}) || table.ForTokenHash({{1}}) ||
               table.ForCertificate("ann", {{1}}));
  EXPECT_EQ(table.UnknownCallerError("").code(), Code::kUnavailable);
}

TEST_F(CallerTableTest, AnyCertificateGetsOnlyFreeNames) {
  EXPECT_EQ(Table().ForCertificate("bob", {}), nullptr);
  Change({{.user = std::string(api::kAnyCertificate)}, {TableEditKind::kRemoveUser, "eve"}});
  const CallerTable table = Table();
  EXPECT_NE(table.ForCertificate("bob", {})->author, table.ForCertificate("cat", {})->author);
  for (const char* name : {"ann", "eve", "node1", "cairn:any-certificate"}) {
    EXPECT_EQ(table.ForCertificate(name, {}), nullptr) << name;
  }
}

TEST_F(CallerTableTest, TheFileWinsAClashAndNoEditCausesOne) {
  for (const api::UserEdit& edit : std::vector<api::UserEdit>{
           {.user = "ops"},
           {.user = "x", .credentials = {.key = {9}}},
           {.kind = TableEditKind::kSetSecret, .user = "ann", .credentials = {.token_hash = {{9}}}},
           {TableEditKind::kRemoveUser, "ops"},
           {TableEditKind::kAddRole, {}, "user:ops"}}) {
    EXPECT_EQ(Table().CheckEdits({edit}).code(), Code::kUsage) << api::DescribeUserEdit(edit);
  }
  file_.clients[{8}] = {"ann", api::Role::kReader, {}, AuthorOf("ann", {8})};
  EXPECT_EQ(Table().clashes(), std::vector<std::string>{"ann"});
  EXPECT_EQ(Table().ForKey({1}), nullptr);
  EXPECT_TRUE(Table().CheckEdits({{TableEditKind::kRemoveUser, "ann"}}).ok());
}

TEST_F(CallerTableTest, OnlyAChangeOfTheUserOrItsRolesFencesItsChecks) {
  const api::CallerPtr ann = Table().ForKey({1});
  Change({{.user = "bob"}});
  EXPECT_TRUE(Table().IsCheckCurrent(ann->author, ann->users_revision));
  EXPECT_FALSE(Table().IsCheckCurrent(AuthorOf("unknown", {}), ann->users_revision));
  Allow(api::Grant::Access::kRead, "a");
  EXPECT_FALSE(Table().IsCheckCurrent(ann->author, ann->users_revision));
  EXPECT_TRUE(Table().IsCheckCurrent(AuthorOf("ops", {9}), 0));
}

}  // namespace
}  // namespace cairn::access
