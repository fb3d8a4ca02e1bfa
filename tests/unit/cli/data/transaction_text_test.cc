#include "cli/render/transaction_text.h"

#include <gtest/gtest.h>

#include <string>

#include "cli/data/transaction_input.h"

namespace cairn::cli {
namespace {

using api::Compare;
using api::TxnDelete;
using api::TxnGet;
using api::TxnPut;

TEST(TransactionTextTest, TakesTheFormOfEtcdctl) {
  const auto parsed = ParseTransaction(
      "mod(\"a\") > \"3\"\nvalue('b )') = \"x y\"\n\nput a \"1 2\"\nget a --to b\n\ndel a/ "
      "--prefix\n");
  ASSERT_TRUE(parsed.ok()) << parsed.status().message();
  const api::Transaction expected{
      .compares = {{.keys = {"a", {}},
                    .field = Compare::Field::kRevision,
                    .relation = Compare::Relation::kGreater,
                    .number = 3},
                   api::ValueIs("b )", "x y")},
      .then = {TxnPut{.key = "a", .value = "1 2"}, TxnGet{.keys = {"a", "b"}}},
      .otherwise = {TxnDelete{.keys = {"a/", "a0"}}}};
  EXPECT_EQ(parsed.value(), expected);
}

TEST(TransactionTextTest, OperationsHaveTheOptionsOfEtcdctl) {
  const auto of = [](const std::string& line) { return ParseOperation({line, 1}).value(); };
  EXPECT_EQ(of("put a 5 --lease=1f --prev-kv"),
            api::TxnOperation(TxnPut{.key = "a", .value = "5", .lease = 31, .previous = true}));
  EXPECT_EQ(of("put a --ignore-value --lease 1f"),
            api::TxnOperation(TxnPut{.key = "a", .lease = 31, .keep_value = true}));
  EXPECT_EQ(of("get \"\" --prefix --keys-only --limit 3"),
            api::TxnOperation(TxnGet{.keys = {"", ""}, .limit = 3, .keys_only = true}));
  EXPECT_EQ(of("del -- --key"), api::TxnOperation(TxnDelete{.keys = {"--key", {}}}));
  EXPECT_EQ(of("put a \"-----BEGIN\""),
            api::TxnOperation(TxnPut{.key = "a", .value = "-----BEGIN"}));
  EXPECT_EQ(ParseTransaction("m(a) = 1\nc(a) = 1").value().compares[1].field,
            Compare::Field::kCreated);
}

TEST(TransactionTextTest, ShowsWhatEachOperationHasReturned) {
  const auto transaction =
      ParseTransaction("\nput a 1\nget b --prefix --count\nget c --keys-only\nget d");
  const api::TxnResult result{
      .succeeded = true,
      .parts = {
          {}, {.count = 7}, {1, false, {{.key = "c"}}}, {1, false, {{.key = "d", .value = "4"}}}}};
  std::string text;
  VisitParts(transaction.value(), result, [&text](const auto& operation, const auto& part) {
    text += PartText(operation, part);
  });
  EXPECT_EQ(text, "7\n\"c\"\n\"d\" = \"4\"\n");
}

TEST(TransactionTextTest, PartsMayBeEmpty) {
  EXPECT_EQ(ParseTransaction("\nput a 1").value().then.size(), 1U);
  EXPECT_EQ(ParseTransaction("value(a) = 1\n\n\n").value().compares.size(), 1U);
  EXPECT_EQ(ParseTransaction("{}").value(), api::Transaction{});
}

TEST(TransactionTextTest, WhatItCannotReadIsNamedByItsLine) {
  for (const auto& [text, words] : std::vector<std::pair<std::string, std::string>>{
           {"valu(\"a\") = 1", "line 1, column 1: a comparison is written as"},
           {"value(\"a\" = 1", "line 1, column 6: a comparison is written as"},
           {"value(a) ~ 1", "line 1, column 10: a comparison is written as"},
           {"version(a) = x", "line 1, column 14: version must be compared with a number"},
           {"\nput a", "line 2, column 6: an operation is put KEY VALUE"},
           {"\ndel a b --prefix", "line 2, column 7: an operation is"},
           {"\nget a b", "line 2, column 7: an operation is"},
           {"\ndel '' --from-key", "line 2, column 5: the key is empty"},
           {"\ndel a --prefix --all", "line 2, column 5: --all is only for"},
           {"value(a) = 1\n\n\nput a 2", "line 4, column 1: this is the third part"},
           {"\nput a 1\n\nput b 2", "there is no comparison"},
           {"\ndel a --prefx", "line 2, column 7: del has no option \"--prefx\""},
           {"\ndel a --dry-run b", "line 2, column 7: del has no option \"--dry-run\""},
           {"\nget a --prev", "line 2, column 7: get has no option"},
           {"\nput a 1 --lease=x", "line 2, column 9: put has no option"},
           {"\n\n\nget a", "line 4, column 1: a transaction has three parts"},
           {"\nput a 1\nput a 2", "puts one key twice"},
           {"\n# nothing\n", "the input is empty"},
           {"{", "invalid JSON"}}) {
    const auto parsed = ParseTransaction(text);
    ASSERT_FALSE(parsed.ok()) << text;
    EXPECT_EQ(parsed.status().code(), Code::kUsage);
    EXPECT_NE(parsed.status().message().find(words), std::string::npos)
        << parsed.status().message();
  }
}

TEST(TransactionTextTest, ShowsATransactionOnOneLine) {
  const auto parsed = ParseTransaction("val(a) = 1\nver(b) < 2\n\nput a 2\n\nget a --from-key");
  EXPECT_EQ(TransactionText(parsed.value()),
            "if value(\"a\") = \"1\" and version(\"b\") < 2 then put \"a\" = \"2\" else get from "
            "\"a\" on");
  EXPECT_EQ(TransactionText({}), "nothing");
}

TEST(TransactionTextTest, SaysWhatIsThere) {
  EXPECT_EQ(CurrentValueText("k", {}), "there is no key \"k\"");
  EXPECT_EQ(CurrentValueText("k", {1, false, {{"k", "v", 9, 7, 1, 1, 0}}}),
            "\"k\" has revision 7 and the value \"v\"");
}

TEST(TransactionTextTest, AnEmptyEndDoesNotMeanAllKeys) {
  EXPECT_EQ(ParseTransaction("\ndel a \"\"").status().code(), Code::kUsage);
  EXPECT_EQ(ParseTransaction("\ndel a --to=").status().code(), Code::kUsage);
}

TEST(TransactionTextTest, ALeaseIsComparedWithItsIdAsItIsPrinted) {
  for (const char* text : {"lease(a) = 00000000000001f0",
                           R"({"compare": [{"key": "a", "lease": "00000000000001f0"}]})"}) {
    EXPECT_EQ(ParseTransaction(text).value().compares.at(0).number, 0x1f0U);
  }
  EXPECT_EQ(ParseTransaction("lease(a) = 0").value().compares.at(0).number, 0U);
  EXPECT_FALSE(ParseTransaction("lease(a) = mine").ok());
}

}  // namespace
}  // namespace cairn::cli
