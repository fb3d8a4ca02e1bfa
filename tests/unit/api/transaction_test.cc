#include "api/transaction.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "base/common/limits.h"

namespace cairn::api {
namespace {

TEST(TransactionCodecTest, IsRefusedForWhatNoStoreCanDo) {
  const auto code = [](const Transaction& txn) { return CheckTransaction(txn).code(); };
  EXPECT_EQ(code({}), Code::kOk);
  EXPECT_EQ(code({.then = {TxnPut{.key = "a"}, TxnPut{.key = "b"}}}), Code::kOk);
  EXPECT_EQ(code({.then = {TxnPut{.key = "a"}}, .otherwise = {TxnPut{.key = "a"}}}), Code::kOk)
      << "only one branch runs";
  EXPECT_EQ(code({.then = {TxnPut{.key = "a"}, TxnPut{.key = "a"}}}), Code::kUsage);
  EXPECT_EQ(code({.then = {TxnPut{}}}), Code::kUsage);
  EXPECT_EQ(code({.otherwise = {TxnGet{}}}), Code::kUsage);
  EXPECT_EQ(code({.then = {TxnGet{.keys = {"", ""}}}}), Code::kOk) << "all keys";
  EXPECT_EQ(code({.compares = {ValueIs("", "v")}}), Code::kUsage);
  EXPECT_EQ(code({.then = {TxnDelete{.keys = {std::string(kMaxKeyBytes + 1, 'k'), {}}}}}),
            Code::kUsage);
  const std::vector<TxnOperation> many(kMaxTxnOperations + 1, TxnGet{.keys = {"k", {}}});
  EXPECT_EQ(code({.then = many}), Code::kUsage);
}

TEST(TransactionCodecTest, AKeyIsWrittenOnceInEachRun) {
  const TxnPut put{.key = "b"};
  const Transaction either{.then = {put}, .otherwise = {put}};
  EXPECT_FALSE(HasDuplicateWrite({either}, true));
  EXPECT_TRUE(HasDuplicateWrite({either, put}, false));
  EXPECT_TRUE(HasDuplicateWrite({either, either}, false));
  const TxnDelete del{.keys = {"a", "c"}};
  EXPECT_FALSE(HasDuplicateWrite({del, put}, false));
  EXPECT_TRUE(HasDuplicateWrite({put, del}, true));
  EXPECT_TRUE(HasDuplicateWrite({Transaction{.then = {del}}, put}, true));
  EXPECT_FALSE(HasDuplicateWrite({TxnDelete{.keys = {"a", ""}}, put}, true)) << "etcd takes it";
}

TEST(TransactionCodecTest, WhatStandsWithinCountsAsOperations) {
  const Transaction within{.compares = {RevisionIs("a", 0)},
                           .then = {TxnGet{.keys = {"a", {}}}},
                           .otherwise = {TxnGet{.keys = {"a", {}}}}};
  EXPECT_EQ(CountOperations({.then = {within, TxnPut{.key = "a"}}}), 5U);
  Transaction deep;
  for (std::size_t i = 0; i <= kMaxTxnOperations; ++i) {
    deep = Transaction{.then = {deep}};
  }
  EXPECT_EQ(CheckTransaction(deep).code(), Code::kUsage);
  EXPECT_FALSE(DecodeTransaction(EncodeTransaction(deep)).ok());
}

TEST(TransactionCodecTest, ReadsAndRangesCountAsLoad) {
  EXPECT_EQ(ApplyCost({.then = {TxnPut{.key = "a"}}}), 0U);
  const std::size_t read = ApplyCost({.then = {TxnGet{.keys = {"a", {}}}}});
  EXPECT_GT(read, 0U);
  EXPECT_EQ(ApplyCost({.compares = {RevisionIs("a", 1)}, .then = {TxnGet{.keys = {"a", {}}}}}),
            2 * read);
  EXPECT_GT(ApplyCost({.then = {TxnDelete{.keys = {"a", "b"}}}}), read);
}

}  // namespace
}  // namespace cairn::api
