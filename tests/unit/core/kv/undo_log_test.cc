#include "core/kv/undo_log.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "core/chain/block_format.h"
#include "core/kv/range.h"
#include "tests/unit/core/kv/random_requests.h"

namespace cairn::kv {
namespace {

class UndoLogTest : public ::testing::Test {
 protected:
  void Apply(Request request) {
    request.client = 1;
    request.sequence = request.first_open = machine_.applied() + 1;
    machine_.Apply(
        *chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1000, {std::move(request)}));
  }
  [[nodiscard]] const UndoLog& log() const { return machine_.store().undo_log(); }
  /// Reads all entries in parts of two.
  static std::vector<Entry> EntriesOf(const TableView& table) {
    std::vector<Entry> all;
    api::RangeCall call;
    do {
      const api::RangePart part = ReadRange(table, {}, call, {.entries = 2});
      all.insert(all.end(), part.entries.begin(), part.entries.end());
      call.from = part.next;
    } while (!call.from.empty());
    return all;
  }

  MemoryTable table_;
  StateMachine machine_{&table_, 10};
};

TEST_F(UndoLogTest, RewindsTheStoreToEachRevisionThatItReaches) {
  RandomRequests random(1);
  std::map<Revision, std::vector<Entry>> past;
  std::size_t rewound = 0;
  std::size_t missed = 0;
  for (int i = 0; i < 300; ++i) {
    machine_.SetUndoLimit(i % 100 < 10 ? 0 : 4'000);
    Apply(random.Next());
    past[machine_.revision()] = EntriesOf(table_);
    for (const auto& [revision, entries] : past) {
      std::optional<UndoLog::UndoMap> changed = log().ChangedSince(revision);
      ++(changed ? rewound : missed);
      ASSERT_TRUE(!changed || EntriesOf(RewoundTable(&table_, *std::move(changed))) == entries)
          << "revision " << revision << " from " << machine_.revision();
    }
  }
  EXPECT_GT(rewound, 2'000U);
  EXPECT_GT(missed, 2'000U);
}

TEST_F(UndoLogTest, KnowsWhatAPutHasReplaced) {
  Apply({.key = "k", .value = "1"});
  machine_.SetUndoLimit(4'000);
  Apply({.key = "k", .value = "2"});
  EXPECT_EQ(log().Find(2, "kk", true), nullptr) << "the log was off";
  EXPECT_EQ(log().Find(3, "kk", false), nullptr) << "it was no delete";
  const UndoLog::Undo* const put = log().Find(3, "kk", true);
  ASSERT_NE(put, nullptr);
  EXPECT_EQ(PreviousEntry(*put).value, "1");
  EXPECT_EQ(put->AgeAfterPut().created, 2U);
  EXPECT_EQ(put->AgeAfterPut().version, 2U);
}

TEST_F(UndoLogTest, TurningItOffFreesItInSteps) {
  machine_.SetUndoLimit(std::size_t{1} << 20);
  for (int i = 0; i < 600; ++i) {
    Apply({.key = "k"});
  }
  const std::weak_ptr<const UndoLog::Undo> newest =
      log().ChangedSince(machine_.revision() - 1).value().at("kk");
  machine_.SetUndoLimit(0);
  Apply({.key = "k"});
  EXPECT_FALSE(newest.expired());
  machine_.SetUndoLimit(0);
  EXPECT_FALSE(log().ChangedSince(machine_.revision() - 2)) << "it has missed a change";
  machine_.SetUndoLimit(0);
  EXPECT_TRUE(newest.expired());
}

TEST_F(UndoLogTest, KeepsALongDeleteUnlessItExceedsTheLimit) {
  for (const bool fits : {true, false}) {
    machine_.SetUndoLimit(fits ? std::size_t{1} << 20 : 10'000);
    for (int i = 0; i < 600; ++i) {
      Apply({.key = "k" + std::to_string(i)});
    }
    const auto before = EntriesOf(table_);
    Apply(
        {.op = Op::kTxn, .value = api::EncodeTransaction({.then = {api::TxnDelete{{"k", "l"}}}})});
    ASSERT_TRUE(EntriesOf(table_).empty());
    const auto changed = log().ChangedSince(machine_.revision() - 1);
    ASSERT_EQ(changed.has_value(), fits);
    if (changed) {
      EXPECT_EQ(EntriesOf(RewoundTable(&table_, *changed)), before);
    }
    Apply({.key = "k"});
    EXPECT_TRUE(log().ChangedSince(machine_.revision() - 1));
  }
}

}  // namespace
}  // namespace cairn::kv
