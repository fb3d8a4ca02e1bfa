#include "cli/proofs/archived_receipt.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "core/chain/block_format.h"

namespace cairn::cli {
namespace {

TEST(ArchivedReceiptTest, FindsTheOneRequestThatPutsTheValue) {
  const api::Transaction inner{.otherwise = {api::TxnPut{"k", "nested"}}};
  const BlockPtr block = chain::Seal(
      5, {}, 1000,
      {{7, 1, 1, 0, Op::kPut, "k", "twice"},
       {7, 2, 1, 0, Op::kDel, "k", ""},
       {7, 3, 1, 0, Op::kPut, "k", ""},
       {7, 4, 1, 0, Op::kTxn, "",
        api::EncodeTransaction({.compares = {}, .then = {api::TxnGet{{"a", "b"}}, inner}})},
       {7, 5, 1, 0, Op::kPut, "k", "twice"}});
  EXPECT_EQ(FindWrite(*block, "k", "").value(), 2U);
  EXPECT_EQ(FindWrite(*block, "k", "nested").value(), 3U);
  EXPECT_EQ(FindWrite(*block, "k", "twice").status().code(), Code::kUsage);
  EXPECT_EQ(FindWrite(*block, "other", "").status().code(), Code::kNotFound);
}

}  // namespace
}  // namespace cairn::cli
