#include "client/operation.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"

namespace cairn::client {
namespace {

const Operation kPut{Op::kPut, "key", "value"};
const Operation kDel{Op::kDel, "key", ""};
const Operation kGet{std::nullopt, "key", ""};

TEST(OperationTest, WhatIsNoWriteIsAGet) {
  EXPECT_EQ(NameOf(kPut), "put");
  EXPECT_EQ(NameOf(kDel), "del");
  EXPECT_EQ(NameOf(kGet), "get");
}

TEST(OperationTest, KeysAndValuesAreCheckedForEachOperation) {
  for (Operation operation : {kPut, kDel, kGet}) {
    EXPECT_TRUE(ValidateOperation(operation).ok()) << NameOf(operation);
    operation.key.clear();
    EXPECT_EQ(ValidateOperation(operation).code(), Code::kUsage) << NameOf(operation);
  }
  EXPECT_EQ(ValidateOperation({Op::kDel, "key", "value"}).code(), Code::kUsage)
      << "a delete has no value";
  EXPECT_EQ(ValidateOperation({Op::kForm, "key", ""}).code(), Code::kDenied);
}

TEST(OperationTest, AFailureBeforeTheFirstTransmissionSaysThatNothingWasSent) {
  EXPECT_EQ(NotSentError(Status::Ok()), std::nullopt);
  const auto unsent = NotSentError(Status::Usage("the key is empty"));
  ASSERT_TRUE(unsent.has_value());
  EXPECT_EQ(unsent->code, Code::kUsage);
  EXPECT_EQ(unsent->message, "the key is empty; nothing was sent");
}

TEST(OperationTest, AResultIsAllThatTheAnswerSays) {
  const OperationResult result =
      ToOperationResult(api::Answer{Code::kFull, "no room", 7, "value", 3});
  EXPECT_FALSE(result.ok());
  EXPECT_EQ(result.message, "no room");
  EXPECT_EQ(result.slot, 7U);
  EXPECT_EQ(result.value, "value");
  EXPECT_EQ(result.leader, 3U);
}

TEST(OperationTest, AKeyThatIsNotThereIsNamed) {
  OperationResult missing = ErrorResult(Code::kNotFound, "not found");
  SetResultMessage(kGet, &missing);
  EXPECT_EQ(missing.message, "there is no key \"key\"");
  SetResultMessage(kDel, &missing);
  EXPECT_EQ(missing.message, "there was no key \"key\" to delete");
}

TEST(OperationTest, SuccessNeedsNoWordsAndOtherFailuresKeepTheirs) {
  OperationResult result = ErrorResult(Code::kOk, "done");
  SetResultMessage(kPut, &result);
  EXPECT_EQ(result.message, "");
  result = ErrorResult(Code::kUnavailable, "no majority");
  SetResultMessage(kPut, &result);
  EXPECT_EQ(result.message, "no majority");
}

}  // namespace
}  // namespace cairn::client
