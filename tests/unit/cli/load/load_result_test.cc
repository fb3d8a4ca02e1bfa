#include "cli/load/load_result.h"

#include <gtest/gtest.h>

namespace cairn::load {
namespace {

/// The measured time is from 100 up to 200.
class LoadRecorderTest : public ::testing::Test {
 protected:
  LoadRecorder recorder_{100, 200};
};

TEST_F(LoadRecorderTest, ThroughputCountsWhatSucceedsInTheMeasuredTime) {
  for (const Micros now : {99U, 100U, 150U, 199U, 200U}) {
    recorder_.RecordSuccess(50, now);
  }
  EXPECT_EQ(recorder_.successes(), 5U);
  const LoadResult result = recorder_.Finish();
  EXPECT_EQ(result.operations, 3U);
  EXPECT_EQ(result.latency.count(), 0U) << "they were due in the warm-up";
  EXPECT_DOUBLE_EQ(result.Throughput(), 30'000);
}

TEST_F(LoadRecorderTest, LatenciesAreThoseOfWhatWasDueInTheMeasuredTimeHoweverLateItCame) {
  recorder_.RecordSuccess(99, 101);
  recorder_.RecordSuccess(100, 110);
  recorder_.RecordSuccess(199, 299);
  recorder_.RecordSuccess(200, 999);
  const LoadResult result = recorder_.Finish();
  EXPECT_EQ(result.latency.count(), 2U);
  EXPECT_EQ(result.latency.max(), 100U);
}

TEST_F(LoadRecorderTest, WhatWasNotEvenBegunIsAmongTheLatenciesWithTheTimeThatItWaited) {
  recorder_.RecordNotStarted(99);
  recorder_.RecordNotStarted(120);
  recorder_.RecordNotStarted(200);
  const LoadResult result = recorder_.Finish();
  EXPECT_EQ(result.late, 1U);
  EXPECT_EQ(result.latency.count(), 1U);
  EXPECT_EQ(result.latency.max(), 80U);
}

TEST_F(LoadRecorderTest, AFailureThatOverlapsTheMeasuredTimeIsAnErrorAndNothingElse) {
  recorder_.RecordFailure(Code::kUnavailable, 50, 99);
  recorder_.RecordFailure(Code::kUnavailable, 50, 100);
  recorder_.RecordFailure(Code::kUnknownOutcome, 199, 300);
  recorder_.RecordFailure(Code::kUnknownOutcome, 150, 160);
  recorder_.RecordFailure(Code::kUnavailable, 200, 300);
  EXPECT_EQ(recorder_.failures(), 5U);
  const LoadResult result = recorder_.Finish();
  EXPECT_EQ(result.ErrorCount(), 3U);
  EXPECT_EQ(result.MostFrequentError(), Code::kUnknownOutcome);
  EXPECT_EQ(result.operations, 0U);
  EXPECT_EQ(result.latency.count(), 0U);
}

TEST_F(LoadRecorderTest, TheLongestGapIsFromBeginToEnd) {
  LoadRecorder silent(100, 200);
  EXPECT_EQ(silent.Finish().longest_gap, 100U);
  for (const Micros now : {110U, 140U, 199U}) {
    recorder_.RecordSuccess(now, now);
  }
  EXPECT_EQ(recorder_.Finish().longest_gap, 59U);
}

TEST_F(LoadRecorderTest, ARunThatEndsByItselfIsMeasuredUpToThere) {
  LoadRecorder fill(100, 1'000'000);
  fill.RecordSuccess(110, 120);
  fill.SetEnd(150);
  EXPECT_EQ(fill.Finish().elapsed, 50U);
}

TEST(LoadResultTest, WithoutErrorsNoneIsTheWorst) {
  EXPECT_EQ(LoadResult().MostFrequentError(), Code::kOk);
  EXPECT_EQ(LoadResult().Throughput(), 0);
}

}  // namespace
}  // namespace cairn::load
