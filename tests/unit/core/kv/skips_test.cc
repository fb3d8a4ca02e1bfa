#include "core/kv/skips.h"

#include <gtest/gtest.h>

#include <vector>

#include "api/compaction.h"
#include "core/chain/block_format.h"
#include "core/kv/history.h"

namespace cairn::kv {
namespace {

/// Puts of one key at slots 2 to 5, which are their revisions too.
class SkipsTest : public ::testing::Test {
 protected:
  static constexpr Revision kJump = 1'800'000'000'000'000;

  SkipsTest() {
    Add({MakeVersionRequest(kSecondVersion)});
    for (int i = 0; i < 4; ++i) {
      Add({NextPut()});
    }
  }
  Request NextPut() {
    ++sequence_;
    return {7, sequence_, sequence_, 0, Op::kPut, "k", std::to_string(sequence_)};
  }
  Outcome Add(std::vector<Request> requests) {
    chain_.push_back(
        chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1000, std::move(requests)));
    const Outcome last = machine_.Apply(*chain_.back()).back();
    index_.Add(*chain_.back(), machine_);
    return last;
  }
  static api::RangeCall CallOf(api::View view, Revision revision, std::uint32_t place = 0) {
    return {.from = "k",
            .view = view,
            .revision = revision,
            .change_offset = place,
            .is_continuation = true};
  }
  Code CodeOf(api::View view, Revision revision, std::uint32_t place = 0) {
    return history_.Read(CallOf(view, revision, place)).status().code();
  }
  std::vector<Revision> RevisionsOf(api::View view, Revision revision) {
    const api::RangePart part = history_.Read(CallOf(view, revision)).value();
    std::vector<Revision> revisions;
    revisions.reserve(part.entries.size());
    for (const Entry& entry : part.entries) {
      revisions.push_back(entry.revision);
    }
    return revisions;
  }

  Sequence sequence_ = 0;
  MemoryTable table_;
  MemoryTable index_table_;
  StateMachine machine_{&table_, 100};
  VersionIndex index_{&index_table_, 1024};
  std::vector<BlockPtr> chain_;
  History history_{&machine_, &index_,
                   [this](Slot slot) { return Result<BlockPtr>(chain_.at(slot - 1)); }};
};

TEST_F(SkipsTest, TheRevisionJumpsNeverFallsAndOutlivesTheMachine) {
  EXPECT_EQ(Add({MakeSkipRequest(kJump)}).revision, kJump);
  EXPECT_EQ(Add({NextPut()}).revision, kJump + 1);
  EXPECT_EQ(Add({MakeSkipRequest(3)}).revision, kJump + 2);
  const Skips loaded(&table_);
  ASSERT_EQ(loaded.all().size(), 2U);
  EXPECT_EQ(loaded.FindCovering(6)->to, kJump);
  for (const Revision real : {Revision{5}, kJump, kJump + 1, kJump + 2}) {
    EXPECT_EQ(loaded.FindCovering(real), nullptr) << real;
  }
}

TEST_F(SkipsTest, ASkipBehindAWriteOrBelowTheGateDoesNothing) {
  EXPECT_EQ(Add({NextPut(), MakeSkipRequest(kJump)}).code, Code::kUsage);
  EXPECT_EQ(Add({MakeSkipRequest(kJump, 99)}).code, Code::kUsage);
  EXPECT_EQ(machine_.revision(), 6U);
  MemoryTable table;
  StateMachine first(&table, 100);
  first.Apply(*chain::Seal(1, {}, 1000, {NextPut()}));
  const BlockPtr skip = chain::Seal(2, first.applied_hash(), 1000, {MakeSkipRequest(kJump)});
  EXPECT_EQ(first.Apply(*skip).at(0).code, Code::kUsage);
}

TEST_F(SkipsTest, ThePastIsReadAcrossTheGap) {
  Add({MakeSkipRequest(kJump)});
  Add({NextPut()});
  using Revisions = std::vector<Revision>;
  EXPECT_EQ(RevisionsOf(api::View::kChanges, 3), (Revisions{4, 5, kJump + 1}));
  EXPECT_EQ(RevisionsOf(api::View::kChanges, 5), Revisions{kJump + 1});
  EXPECT_EQ(RevisionsOf(api::View::kChanges, kJump), Revisions{kJump + 1});
  EXPECT_EQ(RevisionsOf(api::View::kVersions, 0), (Revisions{kJump + 1, 5, 4, 3, 2}));
  EXPECT_EQ(RevisionsOf(api::View::kAt, 5), Revisions{5});
  EXPECT_EQ(RevisionsOf(api::View::kAt, kJump), Revisions{5});
}

TEST_F(SkipsTest, ACallInTheGapIsCompactedThoughItGoesOn) {
  Add({MakeSkipRequest(kJump)});
  for (const api::View view : {api::View::kAt, api::View::kVersions, api::View::kChanges}) {
    for (const Revision lost : {Revision{6}, kJump - 1}) {
      EXPECT_EQ(CodeOf(view, lost), Code::kCompacted);
      EXPECT_EQ(FirstReadableRevision(machine_, {}, CallOf(view, lost)), kJump + 1);
    }
  }
  EXPECT_EQ(CodeOf(api::View::kChanges, 5, 1), Code::kCompacted);
  EXPECT_EQ(CodeOf(api::View::kChanges, 4, 1), Code::kOk);
}

TEST_F(SkipsTest, ACompactionInTheGapNamesARevisionThatCanBeRead) {
  Add({MakeSkipRequest(kJump)});
  ++sequence_;
  const Request compact{7, sequence_, sequence_, 0, Op::kCompact, "", api::EncodeCompaction(100)};
  ASSERT_EQ(Add({compact}).code, Code::kOk);
  const api::RangeCall call{.from = "k", .view = api::View::kAt, .revision = 3};
  EXPECT_EQ(history_.Read(call).status().message(), "the past was compacted up to revision " +
                                                        std::to_string(kJump) +
                                                        ": that is the first one that can be read");
  EXPECT_TRUE(history_.Read({.from = "k", .view = api::View::kAt, .revision = kJump}).ok());
  EXPECT_EQ(FirstReadableRevision(machine_, {}, call), kJump + 1);
  const api::RangeCall watch{.from = "k", .view = api::View::kChanges, .revision = 2};
  EXPECT_NE(history_.Read(watch).status().message().find(std::to_string(kJump + 1)),
            std::string::npos);
}

TEST_F(SkipsTest, ACompactionToTheEndOfTheGapNamesARevisionThatCanBeWatched) {
  Add({MakeSkipRequest(kJump)});
  ++sequence_;
  const Request compact{7, sequence_, sequence_, 0, Op::kCompact, "", api::EncodeCompaction(kJump)};
  ASSERT_EQ(Add({compact}).code, Code::kOk);
  EXPECT_EQ(FirstReadableRevision(machine_, {}, {.view = api::View::kAt, .revision = 2}), kJump);
  EXPECT_EQ(FirstReadableRevision(machine_, {}, {.view = api::View::kChanges, .revision = 2}),
            kJump + 1);
}

TEST_F(SkipsTest, AWatchInBlocksThatWereInDoubtIsCompactedAndAReadIsNot) {
  Add({MakeSkipRequest(kJump, 2)});
  EXPECT_EQ(CodeOf(api::View::kChanges, 3), Code::kOk);
  EXPECT_EQ(CodeOf(api::View::kChanges, 3, 1), Code::kCompacted);
  EXPECT_EQ(CodeOf(api::View::kChanges, 5), Code::kCompacted);
  EXPECT_EQ(CodeOf(api::View::kAt, 5), Code::kOk);
}

}  // namespace
}  // namespace cairn::kv
