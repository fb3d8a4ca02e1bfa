#include "cli/admin/trace.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

/// A part with events at these times, told up to `time`.
api::TracePart Part(Micros time, const std::vector<Micros>& events) {
  api::TracePart part{.time = time};
  for (const Micros at : events) {
    part.events.push_back({.time = at});
  }
  return part;
}

std::vector<Micros> TimesOf(const std::vector<TraceLine>& lines) {
  std::vector<Micros> times;
  for (const TraceLine& line : lines) {
    times.push_back(line.event.time);
  }
  return times;
}

TEST(TraceMergeTest, LinesComeInTheOrderOfTheirTime) {
  TraceMerger merge;
  merge.Add(1, Part(30, {10, 20, 29}), 1000);
  merge.Add(2, Part(25, {15, 25}), 1000);
  EXPECT_EQ(TimesOf(merge.TakeReady(1000)), (std::vector<Micros>{10, 15, 20, 25}))
      << "node 2 may still tell of what happened at 26";
  merge.Add(2, Part(40, {27}), 2000);
  merge.Add(1, Part(40, {}), 2000);
  EXPECT_EQ(TimesOf(merge.TakeReady(2000)), (std::vector<Micros>{27, 29}));
}

TEST(TraceMergeTest, NoClockHoldsALineBackForLongerThanAMoment) {
  TraceMerger merge;
  merge.Add(1, Part(1'000'000, {999'999}), 1000);
  merge.Add(2, Part(5, {4}), 1000);
  EXPECT_EQ(TimesOf(merge.TakeReady(1000)), (std::vector<Micros>{4}));
  merge.Add(2, Part(6, {}), 250'000);
  EXPECT_EQ(TimesOf(merge.TakeReady(250'000)), (std::vector<Micros>{999'999}));
}

TEST(TraceMergeTest, ANodeThatHasGoneIsNotWaitedFor) {
  TraceMerger merge;
  merge.Add(2, Part(5, {4}), 1000);
  merge.Add(1, Part(900, {800}), 400'000);
  EXPECT_EQ(TimesOf(merge.TakeReady(400'000)), (std::vector<Micros>{4, 800}));
}

TEST(TraceLineTest, ALineSaysWhenAndWhere) {
  const TraceLine line{2,
                       {.time = 43'200'000'123,
                        .type = api::TraceEventType::kPrepare,
                        .to = 3,
                        .ballot = {4, 2, 1}}};
  EXPECT_EQ(TraceText(line), "12:00:00.000123 node 2  Prepare 4.2 -> 3");
  EXPECT_EQ(text::Dump(TraceJson(line)),
            R"({"time":43200000123,"node":2,"event":"Prepare","kind":"peers",)"
            R"("text":"Prepare 4.2 -> 3","to":3,"ballot":"4.2"})");
}

using TraceVerbTest = CommandFixture;

TEST_F(TraceVerbTest, WithoutAnyAnswerItEndsWithTheCodeForThat) {
  for (auto& [id, node] : fake_.nodes) {
    node.up = false;
  }
  EXPECT_EQ(Run({"trace", "--config", File()}), 4);
  EXPECT_TRUE(Contains(err_, "nodes 1, 2 and 3 of " + File() + " did not answer")) << err_;
}

TEST_F(TraceVerbTest, WhatCantBeTracedIsNamed) {
  EXPECT_EQ(Run({"trace", "disc", "--config", File()}), 2);
  EXPECT_TRUE(Contains(err_, "\"disc\" can't be traced")) << err_;
  EXPECT_EQ(Run({"trace", "--nodes", "1,7", "--config", File()}), 2);
  EXPECT_TRUE(Contains(err_, "there is no node 7")) << err_;
}

}  // namespace
}  // namespace cairn::cli
