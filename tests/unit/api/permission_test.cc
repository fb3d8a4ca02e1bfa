#include "api/permission.h"

#include <gtest/gtest.h>

#include "api/compaction.h"
#include "api/transaction_format.h"

namespace cairn::api {
namespace {

const Caller kReader = *MakeCaller({"eve", Role::kReader});
const Caller kWriter = *MakeCaller({"bill", Role::kWriter, {"billing/", "shared/"}, {{1}}});
const Caller kAdmin = *MakeCaller({"root", Role::kAdmin, {}, {{2}}});

Write Put(const std::string& key) {
  Request request;
  request.key = key;
  return {request};
}
Write Txn(const Transaction& transaction) {
  Request request;
  request.op = Op::kTxn;
  request.value = EncodeTransaction(transaction);
  return {request};
}
bool May(const Caller& caller, const CallBody& call) { return CheckPermission(caller, call).ok(); }

// Attack 12.
TEST(PermissionTest, AReaderWritesNothing) {
  EXPECT_TRUE(May(kReader, Read{"any"}));
  EXPECT_TRUE(May(kReader, RangeCall{}));
  EXPECT_TRUE(May(kReader, ChainCall{}));
  EXPECT_TRUE(May(*MakeCaller({.name = "cron", .role = Role::kReader}), BackupCall{}));
  EXPECT_FALSE(May(*MakeCaller({.name = "billing", .role = Role::kAdmin, .prefixes = {"a/"}}),
                   BackupCall{}));
  EXPECT_TRUE(May(kReader, LeaseCall{.id = 1}));
  EXPECT_FALSE(May(kReader, LeaseCall{.id = 1, .renew = true}));
  EXPECT_FALSE(May(kReader, Put("any")));
  EXPECT_FALSE(May(kReader, Txn({.then = {TxnGet{.keys = {.from = "a"}}}})));
  const Status refused = CheckPermission(kReader, Put("any"));
  EXPECT_EQ(refused.code(), Code::kDenied);
  EXPECT_EQ(refused.message(),
            "put is not allowed: the key \"eve\" is a reader; its [[client]] table in the nodes' "
            "cluster file says so");
}

const Caller kAppender = *MakeCaller({.name = "app",
                                      .role = Role::kWriter,
                                      .read_prefixes = {"conf/"},
                                      .append_prefixes = {"log/"}});

TEST(PermissionTest, ReadAndAppendPrefixesGrantNothingElse) {
  for (const std::string key : {"conf/1", "log/1", "other"}) {
    EXPECT_EQ(May(kAppender, Read{key}), key != "other");
    EXPECT_EQ(MaySee(kAppender, Put(key).request), key != "other");
    EXPECT_FALSE(May(kAppender, Put(key)));
    EXPECT_FALSE(May(kAppender, Write{{.op = Op::kDel, .key = key}}));
    EXPECT_FALSE(May(kAppender, Txn({.otherwise = {Transaction{.then = {TxnDelete{{key}}}}}})));
    Write put = Put(key);
    EXPECT_EQ(AddAppendConditions(kAppender, &put.request), key == "log/1");
    EXPECT_EQ(May(kAppender, put), key == "log/1");
  }
  EXPECT_FALSE(May(kAppender, BackupCall{}));
  EXPECT_FALSE(May(kAppender, Write{{.op = Op::kCompact, .value = EncodeCompaction(1)}}));
}

TEST(PermissionTest, AnAppendNeedsAConditionThatImpliesAbsence) {
  using enum Compare::Field;
  using enum Compare::Relation;
  const TxnPut put{"log/1"};
  for (const auto field : {kValue, kVersion, kCreated, kRevision, kLease}) {
    for (const auto relation : {kEqual, kNotEqual, kLess, kGreater}) {
      for (const std::uint64_t number : {0U, 1U, 2U}) {
        const Compare compare{{put.key}, field, relation, "", number};
        const bool is_counter = field != kValue && field != kLease;
        EXPECT_EQ(May(kAppender, Txn({{compare}, {put}})),
                  is_counter &&
                      ((relation == kEqual && number == 0) || (relation == kLess && number == 1)));
        EXPECT_EQ(May(kAppender, Txn({{compare}, {}, {put}})),
                  is_counter && (relation == kNotEqual || relation == kGreater) && number == 0);
        EXPECT_FALSE(May(kAppender, Txn({{compare, RevisionIs("log/2", 0)}, {}, {put}})));
      }
    }
  }
  const Compare absent = RevisionIs(put.key, 0);
  const Transaction guarded{{absent}, {put}};
  const Transaction bare{.then = {put}};
  EXPECT_TRUE(May(kAppender, Txn({{absent}, {bare}})));
  EXPECT_TRUE(May(kAppender, Txn({.otherwise = {guarded}})));
  EXPECT_FALSE(May(kAppender, Txn({{absent}, {}, {bare}})));
  EXPECT_FALSE(May(kAppender, Txn({.then = {Transaction{{absent}}, bare}})));
  EXPECT_FALSE(May(kAppender, Txn({.then = {guarded, guarded}})));
  EXPECT_FALSE(May(kAppender, Txn({{RevisionIs("log/2", 0)}, {put}})));
  EXPECT_FALSE(May(kAppender, Txn({{Compare{{put.key, put.key}, kVersion}}, {put}})));
  EXPECT_FALSE(May(kAppender, Txn({{absent}, {TxnPut{.key = put.key, .lease = 7}}})));
}

// Attack 13.
TEST(PermissionTest, NobodyReachesOverHisPrefixes) {
  EXPECT_TRUE(May(kWriter, Put("billing/1")));
  EXPECT_TRUE(May(kWriter, Read{"shared/x"}));
  EXPECT_TRUE(May(kWriter, RangeCall{.from = "billing/", .to = "billing0"}));
  EXPECT_FALSE(May(kWriter, Put("other")));
  EXPECT_FALSE(May(kWriter, Read{"billing"}));
  EXPECT_FALSE(May(kWriter, StaleRead{"other"}));
  EXPECT_FALSE(May(kWriter, RangeCall{.from = "billing/", .to = "billing1"}));
  EXPECT_FALSE(May(kWriter, RangeCall{.from = "billing/"}));
  EXPECT_FALSE(May(kWriter, RangeCall{.from = "billing/", .to = "shared0"}));
  EXPECT_FALSE(May(kWriter, RangeCall{.from = "billing/", .view = View::kChanges}));
  EXPECT_TRUE(May(kWriter, RangeCall{.from = "billing/1", .view = View::kVersions}));
  EXPECT_FALSE(May(kWriter, RangeCall{.from = "other", .view = View::kVersions}));
}

// Attack 13.
TEST(PermissionTest, OfTheChainEverybodySeesHisOwnPart) {
  const auto sees = [](const Write& write) { return MaySee(kWriter, write.request); };
  EXPECT_TRUE(sees(Put("billing/1")));
  EXPECT_FALSE(sees(Put("other")));
  const TxnPut inside{.key = "billing/1"};
  EXPECT_TRUE(sees(Txn({.then = {inside}})));
  EXPECT_FALSE(sees(Txn({.then = {inside}, .otherwise = {TxnGet{.keys = {.from = "other"}}}})));
  Request lease;
  lease.op = Op::kLease;
  lease.author = kWriter.author;
  EXPECT_TRUE(MaySee(kWriter, lease));
  lease.author = kAdmin.author;
  EXPECT_FALSE(MaySee(kWriter, lease));
  EXPECT_TRUE(MaySee(kReader, lease) && MaySee(kReader, Put("other").request));
  Request readmission;
  readmission.op = Op::kReadmit;
  EXPECT_TRUE(MaySee(kWriter, readmission)) << "no client wrote it";
}

TEST(PermissionTest, WhoHasPrefixesDoesNotEndTheReadsOfOthers) {
  Write compact;
  compact.request.op = Op::kCompact;
  compact.request.value = EncodeCompaction(5);
  EXPECT_TRUE(May(kAdmin, compact));
  EXPECT_FALSE(May(kWriter, compact));
  EXPECT_FALSE(May(kReader, compact));
}

// Attack 13.
TEST(PermissionTest, EveryPartOfATransactionCounts) {
  const TxnPut inside{.key = "billing/1", .value = "v"};
  const KeySpan outside{.from = "other"};
  EXPECT_TRUE(May(kWriter, Txn({.then = {inside}, .otherwise = {inside}})));
  EXPECT_FALSE(May(kWriter, Txn({.compares = {Compare{.keys = outside}}, .then = {inside}})));
  EXPECT_FALSE(May(kWriter, Txn({.then = {inside, TxnGet{.keys = outside}}})));
  EXPECT_FALSE(May(kWriter, Txn({.then = {inside}, .otherwise = {TxnDelete{.keys = outside}}})));
  EXPECT_TRUE(May(kWriter, Txn({.then = {TxnPut{.key = "billing/1", .lease = 7}}})));
  EXPECT_TRUE(RefersToLease(Txn({.then = {TxnPut{.key = "billing/1", .lease = 7}}}).request));
  EXPECT_TRUE(RefersToLease(Txn({.otherwise = {TxnPut{.key = "billing/1", .lease = 7}}}).request));
  EXPECT_FALSE(RefersToLease(Txn({.then = {inside}}).request));
  const KeySpan over{.from = "billing/", .to = ""};
  EXPECT_FALSE(May(kWriter, Txn({.then = {TxnDelete{.keys = over}}})));
}

// Attack 19.
TEST(PermissionTest, OnlyAnAdminCommandsFaults) {
  EXPECT_TRUE(May(kAdmin, ManageCall{}));
  EXPECT_FALSE(May(kWriter, ManageCall{}));
  EXPECT_TRUE(May(kAdmin, FaultCall{}));
  EXPECT_FALSE(May(kWriter, FaultCall{}));
  EXPECT_FALSE(May(kReader, FaultCall{}));
}

// Attack 22.
TEST(PermissionTest, OnlyAnAdminRecoversKeys) {
  EXPECT_TRUE(CheckPermission(kReader, HeadCall{}).ok());
  EXPECT_EQ(CheckPermission(kWriter, HeadCall{.recover = true}).code(), Code::kDenied);
  EXPECT_TRUE(CheckPermission(kAdmin, HeadCall{.recover = true}).ok());
}

TEST(PermissionTest, ARefusalHasNoControlCharacters) {
  const std::string words =
      CheckPermission(kWriter, Read{"x\n\x1b[2J" + std::string(500, 'y')}).message();
  EXPECT_EQ(words.find('\n'), std::string::npos);
  EXPECT_EQ(words.find('\x1b'), std::string::npos);
  EXPECT_LT(words.size(), 400U);
}

}  // namespace
}  // namespace cairn::api
