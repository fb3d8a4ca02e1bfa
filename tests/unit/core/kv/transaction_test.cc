#include "core/kv/transaction.h"

#include <gtest/gtest.h>

#include <string>

#include "base/common/limits.h"
#include "tests/unit/core/kv/random_requests.h"
#include "tests/unit/core/kv/store_model.h"

namespace cairn::kv {
namespace {

using api::Compare;
using api::TxnDelete;
using api::TxnGet;
using api::TxnPut;

class TransactionTest : public ::testing::Test {
 protected:
  TransactionOutcome Do(const api::Transaction& transaction) {
    const Request request;
    EffectsRecorder effects(&table_);
    KeyBudget whole;
    TransactionRun run(transaction, {&request,
                                     0,
                                     {9, revision_ + 1},
                                     compacted_,
                                     is_first_version_,
                                     &skips_,
                                     &store_,
                                     &leases_,
                                     &effects});
    TransactionOutcome applied = run.Continue(&whole).value();
    revision_ += applied.changed ? 1 : 0;
    return applied;
  }
  void Fill(std::size_t keys) {
    for (std::size_t i = 0; i < keys; ++i) {
      store_.Put("key" + std::to_string(i), "v", 0, {1, ++revision_});
    }
  }

  MemoryTable table_;
  Store store_{&table_};
  Leases leases_{&table_};
  Revision revision_ = 1;
  Revision compacted_ = 0;
  Skips skips_{&table_};
  bool is_first_version_ = true;
};

TEST_F(TransactionTest, RunsOneBranchAsAWhole) {
  const api::Transaction once{.compares = {api::RevisionIs("lock", 0)},
                              .then = {TxnPut{.key = "lock", .value = "mine"}},
                              .otherwise = {TxnGet{.keys = {"lock", {}}}}};
  const TransactionOutcome first = Do(once);
  EXPECT_EQ(first.code, Code::kOk);
  EXPECT_TRUE(first.changed && first.result.succeeded);
  const TransactionOutcome second = Do(once);
  EXPECT_EQ(second.code, Code::kConditionFailed);
  EXPECT_FALSE(second.changed || second.result.succeeded);
  EXPECT_EQ(second.result.parts.at(0).entries.at(0), (Entry{"lock", "mine", 9, 2, 2, 1, 0}));
}

TEST_F(TransactionTest, OperationsSeeThoseBeforeThem) {
  const TransactionOutcome applied =
      Do({.then = {TxnPut{.key = "a", .value = "1"}, TxnGet{.keys = {"a", {}}},
                   TxnDelete{.keys = {"a", {}}, .previous = true}, TxnGet{.keys = {"a", {}}}}});
  ASSERT_EQ(applied.result.parts.size(), 4U);
  EXPECT_EQ(applied.result.parts[1].entries.at(0).value, "1");
  EXPECT_EQ(applied.result.parts[2].entries.at(0).value, "1");
  EXPECT_EQ(applied.result.parts[3].count, 0U);
}

TEST_F(TransactionTest, AllComparisonsComeBeforeAllOperations) {
  const api::Transaction within{.compares = {api::RevisionIs("a", 0)},
                                .then = {TxnPut{.key = "b", .value = "1"}},
                                .otherwise = {TxnPut{.key = "b", .value = "2"}}};
  const TransactionOutcome applied =
      Do({.then = {TxnPut{.key = "a"}, within, TxnGet{.keys = {"b", {}}}}});
  ASSERT_EQ(applied.result.parts.size(), 4U);
  EXPECT_EQ(applied.result.parts[1].count, 1U) << "its comparison held";
  EXPECT_EQ(applied.result.parts[3].entries.at(0).value, "1");
  EXPECT_EQ(store_.Get("b")->revision, store_.Get("a")->revision);
}

TEST_F(TransactionTest, APutThatKeepsSomethingNeedsTheKey) {
  leases_.Grant({5, 60}, 1);
  const TxnPut keeps{.key = "a", .keep_value = true, .keep_lease = true};
  EXPECT_EQ(Do({.then = {TxnPut{.key = "b"}, keeps}}).code, Code::kNotFound);
  EXPECT_FALSE(store_.Get("b").has_value());
  Do({.then = {TxnPut{.key = "a", .value = "1", .lease = 5}}});
  EXPECT_EQ(Do({.then = {keeps}}).code, Code::kOk);
  EXPECT_EQ(*store_.Get("a"), (Entry{"a", "1", 9, 3, 2, 2, 5}));
}

TEST_F(TransactionTest, AGetAtARevisionThatCantBeReadChangesNothing) {
  Fill(10);
  compacted_ = 4;
  const auto code = [this](Revision revision) {
    return Do({.then = {TxnPut{.key = "x"}, TxnGet{.keys = {"key1", {}}, .revision = revision}}})
        .code;
  };
  EXPECT_EQ(code(3), Code::kCompacted);
  EXPECT_EQ(code(revision_ + 1), Code::kFutureRevision) << "the transaction's own is not there yet";
  EXPECT_FALSE(store_.Get("x").has_value());
  EXPECT_EQ(code(4), Code::kOk);
  EXPECT_EQ(code(revision_), Code::kOk);
}

TEST_F(TransactionTest, ARangeWithTooManyKeysChangesNothing) {
  Fill(kMaxTxnKeys + 1);
  const api::KeySpan all{"", ""};
  EXPECT_EQ(Do({.then = {TxnPut{.key = "x", .value = ""}, TxnDelete{.keys = all}}}).code,
            Code::kTooLarge);
  EXPECT_EQ(Do({.compares = {{.keys = all, .field = Compare::Field::kVersion, .number = 1}}}).code,
            Code::kTooLarge);
  EXPECT_FALSE(store_.Get("x").has_value());
  store_.Delete("key0");
  const TransactionOutcome deleted = Do({.then = {TxnDelete{.keys = all}}});
  EXPECT_EQ(deleted.code, Code::kOk);
  EXPECT_EQ(deleted.result.parts.at(0).count, kMaxTxnKeys);
}

TEST_F(TransactionTest, ResultsAreBoundedAndSaySo) {
  store_.Put("large", std::string(kMaxValueBytes, 'x'), 0, {1, ++revision_});
  store_.Put("small", "x", 0, {1, ++revision_});
  const TransactionOutcome applied =
      Do({.then = {TxnGet{.keys = {"", ""}}, TxnGet{.keys = {"small", {}}}}});
  EXPECT_EQ(applied.result.parts.at(0).entries.size(), 1U);
  EXPECT_TRUE(applied.result.parts.at(0).more);
  EXPECT_EQ(applied.result.parts.at(0).count, 2U);
  EXPECT_TRUE(applied.result.parts.at(1).more);
  EXPECT_LE(api::EncodeResult(applied.result).size(), kMaxAnswerBytes);
}

// A caller goes on after the last key that it got.
TEST_F(TransactionTest, AResultThatIsCutHasNoGap) {
  store_.Put("a", std::string(kMaxTxnResultBytes / 2, 'x'), 0, {1, ++revision_});
  store_.Put("b", std::string(kMaxTxnResultBytes / 2, 'x'), 0, {1, ++revision_});
  store_.Put("c", "x", 0, {1, ++revision_});
  const api::TxnPart part = Do({.then = {TxnGet{.keys = {"", ""}}}}).result.parts.at(0);
  EXPECT_TRUE(part.more);
  EXPECT_EQ(part.entries.size(), 1U);
}

TEST_F(TransactionTest, DoesWhatTheModelDoes) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    RandomRequests random(seed);
    MemoryTable table;
    random.leases = false;
    Store store(&table);
    Leases leases(&table);
    StoreModel model;
    for (Slot slot = 1; slot <= 300; ++slot) {
      const api::Transaction transaction = random.Transaction();
      Request request;
      request.op = Op::kTxn;
      request.value = api::EncodeTransaction(transaction);
      const Revision before = model.revision();
      const StoreModel::Answer expected = model.Apply(request, slot);
      const Skips skips(&table);
      EffectsRecorder effects(&table);
      KeyBudget whole;
      const TransactionOutcome applied = TransactionRun(transaction, {&request,
                                                                      0,
                                                                      {slot, before + 1},
                                                                      0,
                                                                      /*is_first_version=*/true,
                                                                      &skips,
                                                                      &store,
                                                                      &leases,
                                                                      &effects})
                                             .Continue(&whole)
                                             .value();
      ASSERT_EQ(applied.result, expected.result) << "seed " << seed << ", slot " << slot;
      ASSERT_EQ(applied.code, expected.code);
      ASSERT_EQ(applied.changed, expected.revision > before);
    }
    std::map<std::string, Entry> entries;
    store.Scan("", "",
               [&](const Entry& entry) { return entries.emplace(entry.key, entry).second; });
    EXPECT_EQ(entries, model.entries());
  }
}

TEST_F(TransactionTest, ADeleteTakesAlsoTheKeysThatTheTransactionHasPut) {
  Fill(kMaxTxnKeys);
  const TransactionOutcome applied =
      Do({.then = {TxnPut{.key = "a"}, TxnDelete{.keys = {"", ""}}}});
  EXPECT_EQ(applied.result.parts.at(1).count, kMaxTxnKeys + 1);
}

TEST_F(TransactionTest, ADeleteTakesAlsoTheBytesThatTheTransactionHasPut) {
  const std::string large(kMaxTxnBytes / 16 - 100, 'v');
  for (int i = 0; i < 16; ++i) {
    store_.Put("key" + std::to_string(i), large, 0, {1, ++revision_});
  }
  const TransactionOutcome applied =
      Do({.then = {TxnPut{.key = "a", .value = large}, TxnDelete{.keys = {"", ""}}}});
  EXPECT_EQ(applied.result.parts.at(1).count, 17U);
}

// R11: a chain gives the same state with every program.
TEST_F(TransactionTest, ADeleteOfVersionOneReplaysAsItWasApplied) {
  Fill(kMaxTxnKeys);
  std::string bytes =
      api::EncodeTransaction({.then = {TxnPut{.key = "a"}, TxnDelete{.keys = {"", ""}}}});
  bytes[0] = 1;
  const api::Transaction old = api::DecodeTransaction(bytes).value();
  EXPECT_EQ(api::EncodeTransaction(old), bytes) << "its leaf stays the same";
  EXPECT_EQ(Do(old).result.parts.at(1).count, kMaxTxnKeys);
}

TEST_F(TransactionTest, GetsHaveALimitOfTheirOwnWhateverIsDeleted) {
  Fill(3'000);
  const TxnGet count{.keys = {"", ""}, .count_only = true};
  const TransactionOutcome applied =
      Do({.then = {count, TxnDelete{.keys = {"absent", {}}}, count, TxnDelete{.keys = {"", ""}}}});
  EXPECT_EQ(applied.result.parts.at(0), (api::TxnPart{3'000, false}));
  EXPECT_EQ(applied.result.parts.at(2), (api::TxnPart{kMaxTxnKeys - 3'000, true}));
  EXPECT_EQ(applied.result.parts.at(3).count, 3'000U);
}

TEST_F(TransactionTest, AtTheSecondVersionOnlyDeletesHaveNoLimit) {
  is_first_version_ = false;
  Fill(kMaxTxnKeys + 1);
  const api::KeySpan all{"key", "kez"};
  EXPECT_EQ(
      Do({.compares = {{all, Compare::Field::kVersion, Compare::Relation::kEqual, {}, 1}}}).code,
      Code::kTooLarge);
  const TransactionOutcome applied =
      Do({.then = {TxnGet{.keys = all, .count_only = true}, TxnDelete{all}},
          .truncates_deletes = true});
  EXPECT_EQ(applied.result.parts,
            (std::vector<api::TxnPart>{{kMaxTxnKeys, true}, {kMaxTxnKeys + 1}}));
}

TEST_F(TransactionTest, ASkippedRevisionCannotBeRead) {
  skips_.Add({.slot = 5, .common_until = 3, .from = 3, .to = revision_ = 100});
  const auto read = [this](Revision at) {
    return Do({.then = {TxnGet{.keys = {"a", {}}, .revision = at}}}).code;
  };
  EXPECT_EQ(read(3), Code::kOk);
  EXPECT_EQ(read(4), Code::kCompacted);
  EXPECT_EQ(read(100), Code::kOk);
}

}  // namespace
}  // namespace cairn::kv
