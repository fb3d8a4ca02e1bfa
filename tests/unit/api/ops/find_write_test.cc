#include "api/ops/find_write.h"

#include <gtest/gtest.h>

#include <vector>

namespace cairn::ops {
namespace {

/// Answers the op's calls with these parts in turn, and returns the views that it has asked for.
std::vector<api::View> AnswerFindWrite(FindWrite* op, const std::vector<api::RangePart>& parts) {
  std::vector<api::View> views;
  for (Step step = op->Next(1); step.kind == Step::Kind::kCall; step = op->Next(1)) {
    views.push_back(std::get<api::RangeCall>(*step.call).view);
    op->OnReply(parts.at(views.size() - 1));
  }
  return views;
}

api::RangePart PartWithVersion(Slot slot, Revision revision) {
  return {.entries = {{.key = "k", .slot = slot, .revision = revision}}, .revision = 9};
}

TEST(FindWrite, ThePresentVersionNeedsNoIndex) {
  for (const Revision at : {0U, 7U, 9U}) {
    FindWrite op("k", at);
    EXPECT_EQ(AnswerFindWrite(&op, {PartWithVersion(20, 7)}), std::vector{api::View::kPresent});
    ASSERT_TRUE(op.status().ok());
    EXPECT_EQ(op.receipt_call().slot, 20U);
    EXPECT_EQ(op.receipt_call().revision, 7U);
  }
}

TEST(FindWrite, AnEarlierVersionComesFromTheVersions) {
  FindWrite op("k", 6);
  EXPECT_EQ(AnswerFindWrite(&op, {PartWithVersion(20, 7), PartWithVersion(15, 4)}).back(),
            api::View::kVersions);
  ASSERT_TRUE(op.status().ok());
  EXPECT_EQ(op.receipt_call().slot, 15U);
  EXPECT_EQ(op.receipt_call().revision, 4U);
}

TEST(FindWrite, ARevisionInTheFutureIsNotTakenForThePresent) {
  FindWrite op("k", 10);
  AnswerFindWrite(&op, {PartWithVersion(20, 7)});
  EXPECT_EQ(op.status().code(), Code::kFutureRevision);
}

}  // namespace
}  // namespace cairn::ops
