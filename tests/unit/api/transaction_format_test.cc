#include "api/transaction_format.h"

#include <gtest/gtest.h>

#include "tests/unit/core/kv/random_requests.h"

namespace cairn::api {
namespace {

TEST(TransactionFormatTest, ComesBackAsItWasAndInNoOtherForm) {
  kv::RandomRequests random(1);
  for (int i = 0; i < 500; ++i) {
    const Transaction txn = random.Transaction();
    const std::string bytes = EncodeTransaction(txn);
    const Result<Transaction> decoded = DecodeTransaction(bytes);
    ASSERT_TRUE(decoded.ok()) << decoded.status().message();
    EXPECT_EQ(decoded.value(), txn);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      ASSERT_FALSE(DecodeTransaction(bytes.substr(0, size)).ok());
    }
    EXPECT_FALSE(DecodeTransaction(bytes + '\0').ok());
  }
}

// The chain commits to these bytes, so equal transactions must not have two encodings.
TEST(TransactionFormatTest, ChangedBytesAreRefusedOrAnotherTransaction) {
  kv::RandomRequests random(2);
  for (int i = 0; i < 200; ++i) {
    std::string bytes = EncodeTransaction(random.Transaction());
    bytes[random.Below(bytes.size())] ^= static_cast<char>(1U << random.Below(8));
    if (const Result<Transaction> decoded = DecodeTransaction(bytes); decoded.ok()) {
      EXPECT_EQ(EncodeTransaction(decoded.value()), bytes);
    }
  }
}

TEST(TransactionFormatTest, AFormReplacesEachValueAndNothingElse) {
  const auto with = [](const std::string& value) {
    return Transaction{
        .compares = {ValueIs("a", value), RevisionIs("b", 7)},
        .then = {TxnPut{.key = "a", .value = value}, TxnPut{.key = "b", .keep_value = true}},
        .otherwise = {Transaction{.then = {TxnPut{.key = "c", .value = value}}}}};
  };
  const ValueMapper length = [](std::string_view value) { return std::to_string(value.size()); };
  const std::string bytes = EncodeTransaction(with("value"));
  EXPECT_EQ(DecodeTransaction(bytes, length).value(), with("5"));
  EXPECT_EQ(DecodeTransaction(bytes, OmitValue).value(), with(""));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeTransaction(bytes.substr(0, size), OmitValue).ok());
  }
}

TEST(TransactionFormatTest, ANewerVersionIsRefusedWithBothVersions) {
  std::string bytes = EncodeTransaction({});
  bytes[0] = 7;
  const std::string message = DecodeTransaction(bytes).status().message();
  EXPECT_NE(message.find("version 7"), std::string::npos) << message;
  EXPECT_NE(message.find("version 2"), std::string::npos) << message;
}

TEST(TransactionFormatTest, AFalseCountTakesNoMemory) {
  EXPECT_FALSE(DecodeTransaction(std::string("\1\xff\xff\xff\xff", 5)).ok());
}

// Anybody can send such bytes, and some checks of a transaction take the square of its size.
TEST(TransactionFormatTest, ListsWithinListsAreNotReadBeyondTheLimit) {
  const auto refusal = [](std::size_t lists) {
    const Transaction within{.then = {100, TxnDelete{.keys = {"", ""}}}};
    std::string bytes = EncodeTransaction({.then = {lists, within}});
    return DecodeTransaction(bytes).status().message();
  };
  EXPECT_EQ(refusal(1), "");
  EXPECT_NE(refusal(2).find("has 202 comparisons or operations"), std::string::npos);
  EXPECT_NE(refusal(4).find("malformed"), std::string::npos) << "they were not even counted";
}

TEST(TransactionFormatTest, ResultsComeBackAsTheyWere) {
  const TxnResult result{
      true, {{}, {3, true, {{"key", std::string("\0v", 2), 1, 2, 3, 4, 5}, {"b", ""}}}}};
  EXPECT_EQ(DecodeResult(EncodeResult(result)).value(), result);
  EXPECT_FALSE(DecodeResult("nonsense").ok());
  EXPECT_FALSE(DecodeResult("").ok());
}

TEST(TransactionFormatTest, OnlyAPutIntoADeletedRangeNeedsVersionTwo) {
  const TxnPut put{.key = "a"};
  const TxnDelete range{.keys = {"a", "b"}};
  EXPECT_EQ(EncodeTransaction({.then = {Transaction{.then = {put}}, range}})[0], 2);
  EXPECT_EQ(EncodeTransaction({.then = {TxnPut{.key = "b"}, range}})[0], 1);
  std::string bytes = EncodeTransaction({.then = {put, TxnDelete{.keys = {"a", {}}}}});
  EXPECT_EQ(bytes[0], 1);
  bytes[0] = 2;
  EXPECT_FALSE(DecodeTransaction(bytes).ok()) << "a transaction has one encoding";
}

}  // namespace
}  // namespace cairn::api
