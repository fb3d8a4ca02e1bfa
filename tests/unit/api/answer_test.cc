#include "api/answer.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

TEST(AnswerTest, WhatWasNotDoneHasASentence) {
  EXPECT_EQ(DescribeOutcome(Code::kOk), "");
  for (const Code code : {Code::kNotFound, Code::kUnknownOutcome, Code::kFull, Code::kUsage}) {
    EXPECT_NE(DescribeOutcome(code), "") << CodeName(code);
  }
}

}  // namespace
}  // namespace cairn::api
