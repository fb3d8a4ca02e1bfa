#include "core/kv/changes.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "core/chain/block_format.h"

namespace cairn::kv {
namespace {

TEST(ChangesTest, ABlockIsReadWithItsEffects) {
  const std::string txn = api::EncodeTransaction(
      {.then = {api::TxnPut{.key = "t", .value = "1"}},
       .otherwise = {api::TxnDelete{.keys = {"a", "c"}},
                     api::Transaction{.otherwise = {api::TxnPut{.key = "e", .value = "2"}}},
                     api::TxnPut{.key = "f", .keep_value = true, .keep_lease = true}}});
  const BlockPtr block = chain::Seal(7, Hash{}, 1,
                                     {{1, 1, 0, 0, Op::kPut, "p", "0"},
                                      {1, 2, 0, 0, Op::kDel, "absent", ""},
                                      {1, 3, 0, 0, Op::kTxn, "", txn},
                                      {1, 4, 0, 0, Op::kDel, "d", ""}});
  MemoryTable table;
  EffectsRecorder effects(&table);
  effects.Begin(7, 10);
  effects.RecordNoChange(1);
  effects.BeginTransaction(2, false, /*is_first_version=*/true);
  effects.AddDeletedKey("a", {2, 1});
  effects.AddDeletedKey("b", {3, 1});
  EXPECT_EQ(effects.EndDelete(), 2U);
  effects.RecordBranch(false);
  effects.RecordKeptValue("3");
  effects.RecordKeptLease(5);
  EXPECT_EQ(effects.End().size(), 2U);
  const Changes changes(*block, table.Get(EffectsRecorder::RowKey(7)).value());
  std::string text;
  for (const Change& change : changes.inline_changes()) {
    text += std::to_string(change.revision) + (change.is_delete ? " del " : " put ") +
            std::string(change.key) + std::string(change.value) + ";";
  }
  EXPECT_EQ(text, "11 put p0;12 del a;12 del b;12 put e2;12 put f3;13 del d;");
  EXPECT_EQ(changes.inline_changes().at(4).lease, 5U);
  EXPECT_EQ(changes.revision(), 13U);
}

}  // namespace
}  // namespace cairn::kv
