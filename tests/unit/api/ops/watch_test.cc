#include "api/ops/watch.h"

#include <gtest/gtest.h>

#include "api/compaction.h"
#include "base/common/limits.h"
#include "unit/api/ops/fake_node.h"

namespace cairn::ops::testing {
namespace {

TEST(Watch, BeginsWithThePresentRevision) {
  FakeNode node;
  node.Put("k", "before");
  Watch watch({.from = "k"});
  ASSERT_TRUE(node.Pull(&watch));
  EXPECT_TRUE(watch.entries().empty());
  EXPECT_EQ(watch.position(), WatchPosition{node.revision()});
  node.Put("k", "after");
  ASSERT_TRUE(node.Pull(&watch));
  EXPECT_EQ(watch.entries().at(0).value, "after");
  node.Put("a", "elsewhere");
  ASSERT_TRUE(node.Pull(&watch));
  EXPECT_TRUE(watch.entries().empty());
  EXPECT_EQ(watch.position(), WatchPosition{node.revision()});
}

TEST(Watch, PassesALargeRevisionInPartsFromAnyPosition) {
  for (int variant = 0; variant < 8; variant += 2) {
    FakeNode node;
    node.limits.entries = (variant & 2) != 0 ? 5 : node.limits.entries;
    node.Put("a", "outside");
    for (int i = 0; i < 12; ++i) {
      node.Put(KeyOf(i), std::string(kMaxRangeBytes / 2, static_cast<char>('a' + i)));
    }
    const Entries due = node.Present("k");
    const Revision before = node.revision();
    node.Do({.then = {api::TxnDelete{{"a", "z"}}}});
    Watch watch({.from = "k", .after = WatchPosition{before}, .previous = true});
    Entries previous;
    while (watch.position().revision == before) {
      ASSERT_TRUE(node.Pull(&watch));
      ASSERT_EQ(watch.previous().size(), watch.entries().size());
      EXPECT_LE(watch.entries().size(), 3U);
      FakeNode::Append(watch.previous(), &previous);
      EXPECT_EQ(watch.position().is_mid_revision(), previous.size() < due.size());
      if ((variant & 4) != 0) {
        watch.Restart(watch.position());
      }
    }
    EXPECT_TRUE(previous == due);
  }
}

TEST(Watch, EndsIfARestoreHasLostTheRevisionThatItHasBegun) {
  FakeNode node;
  node.Apply(MakeVersionRequest(kSecondVersion));
  node.Put("k", "kept");
  Watch watch({.from = "k", .after = WatchPosition{.revision = node.revision(), .skip = 1}});
  node.Apply(MakeSkipRequest(1'000'000));
  node.Put("k", "new");
  EXPECT_FALSE(node.Pull(&watch));
  EXPECT_EQ(watch.status().code(), Code::kCompacted);
  EXPECT_EQ(watch.compacted(), 1'000'001U);
}

TEST(Watch, TakesPreviousValuesFromTheRevisionBefore) {
  FakeNode node;
  node.Put("k", "before");
  node.Do({.then = {api::TxnPut{"k", "between"}, api::TxnDelete{{"k"}}}});
  Watch watch({.from = "k", .after = WatchPosition{2}, .previous = true});
  ASSERT_TRUE(node.Pull(&watch));
  ASSERT_EQ(watch.previous().size(), 2U);
  EXPECT_EQ(watch.previous()[0].value, "before");
  EXPECT_EQ(watch.previous()[1].value, "before");
}

TEST(Watch, ReportsProgressAtOnceWhenItIsHurried) {
  FakeNode node;
  Watch watch({.from = "k", .after = WatchPosition{1}});
  EXPECT_EQ(std::get<api::RangeCall>(*watch.Next(0).call).wait_ms, 1000U);
  watch.RequestProgress();
  const Step step = watch.Next(0);
  ASSERT_EQ(step.kind, Step::Kind::kCall);
  EXPECT_EQ(std::get<api::RangeCall>(*step.call).wait_ms, 0U);
  watch.OnReply(node.Answer(*step.call));
  EXPECT_EQ(watch.Next(0).kind, Step::Kind::kOutput);
  EXPECT_EQ(std::get<api::RangeCall>(*watch.Next(0).call).wait_ms, 1000U);
}

TEST(Watch, AsksForTheChangesAgainIfAPreviousValueWasPrunedMeanwhile) {
  FakeNode node;
  node.Put("k", "before");
  // For this delete the watch reads the previous value itself.
  node.Do({.then = {api::TxnPut{"k", "between"}, api::TxnDelete{{"k"}}}});
  Watch watch({.from = "k", .after = WatchPosition{2}, .previous = true});
  watch.OnReply(node.Answer(*watch.Next(0).call));
  ASSERT_EQ(std::get<api::RangeCall>(*watch.Next(0).call).view, api::View::kAt);
  watch.OnReply(api::Answer{Code::kCompacted, "pruned", 0, {}, 0, 3});
  const Step again = watch.Next(0);
  ASSERT_EQ(again.kind, Step::Kind::kCall);
  EXPECT_EQ(std::get<api::RangeCall>(*again.call).view, api::View::kChanges);
  watch.OnReply(api::Answer{Code::kCompacted, "pruned", 0, {}, 0, 4});
  EXPECT_FALSE(node.Pull(&watch));
  EXPECT_EQ(watch.compacted(), 4U);
}

TEST(Watch, EndsAtACompactedPosition) {
  FakeNode node;
  for (int i = 0; i < 4; ++i) {
    node.Put("k", "v");
  }
  node.Do(cairn::Op::kCompact, {}, api::EncodeCompaction(4));
  Watch watch({.from = "k", .after = WatchPosition{1}});
  EXPECT_FALSE(node.Pull(&watch));
  EXPECT_EQ(watch.status().code(), Code::kCompacted);
  EXPECT_EQ(watch.compacted(), 4U);
  watch.Restart({3});
  ASSERT_TRUE(node.Pull(&watch));
  EXPECT_EQ(watch.entries().size(), 2U);
}

}  // namespace
}  // namespace cairn::ops::testing
