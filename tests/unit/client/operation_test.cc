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
    EXPECT_TRUE(Check(operation).ok()) << NameOf(operation);
    operation.key.clear();
    EXPECT_EQ(Check(operation).code(), Code::kUsage) << NameOf(operation);
  }
  EXPECT_EQ(Check({Op::kDel, "key", "value"}).code(), Code::kUsage) << "a delete has no value";
  EXPECT_EQ(Check({Op::kForm, "key", ""}).code(), Code::kDenied);
}

TEST(OperationTest, AFailureBeforeTheFirstTransmissionSaysThatNothingWasSent) {
  EXPECT_EQ(Unsent(Status::Ok()), std::nullopt);
  const auto unsent = Unsent(Status::Usage("the key is empty"));
  ASSERT_TRUE(unsent.has_value());
  EXPECT_EQ(unsent->code, Code::kUsage);
  EXPECT_EQ(unsent->message, "the key is empty; nothing was sent");
}

TEST(OperationTest, AResultIsAllThatTheAnswerSays) {
  const OperationResult result = ResultOf(api::Answer{Code::kFull, "no room", 7, "value", 3});
  EXPECT_FALSE(result.ok());
  EXPECT_EQ(result.message, "no room");
  EXPECT_EQ(result.slot, 7U);
  EXPECT_EQ(result.value, "value");
  EXPECT_EQ(result.leader, 3U);
}

TEST(OperationTest, AKeyThatIsNotThereIsNamed) {
  OperationResult missing = Failed(Code::kNotFound, "not found");
  Explain(kGet, &missing);
  EXPECT_EQ(missing.message, "there is no key \"key\"");
  Explain(kDel, &missing);
  EXPECT_EQ(missing.message, "there was no key \"key\" to delete");
}

TEST(OperationTest, SuccessNeedsNoWordsAndOtherFailuresKeepTheirs) {
  OperationResult result = Failed(Code::kOk, "done");
  Explain(kPut, &result);
  EXPECT_EQ(result.message, "");
  result = Failed(Code::kUnavailable, "no majority");
  Explain(kPut, &result);
  EXPECT_EQ(result.message, "no majority");
}

}  // namespace
}  // namespace cairn::client
