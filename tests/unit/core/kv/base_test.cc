#include "core/kv/base.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "base/common/version.h"
#include "core/chain/block_format.h"
#include "core/kv/effects_sweep.h"
#include "core/kv/history.h"
#include "tests/unit/core/kv/random_requests.h"

namespace cairn::kv {
namespace {

constexpr std::size_t kTwoKeys = 2;

/// Two nodes with one random chain. One has all blocks; the other has only a base and the blocks above it.
class PastAtBase {
 public:
  PastAtBase(std::uint64_t seed, Slot base, Slot tip) : random_(seed) {
    random_.compactions = false;
    Add({MakeVersionRequest(kSecondVersion)});
    Grow(base);
    at_base_ = whole_table_;
    base_ = {base, whole_.revision(),
             [this](std::string_view from, std::string_view to, const TableView::Visit& visit) {
               if (fails) {
                 return Status::Integrity("rotten");
               }
               at_base_.Scan(from, to, visit);
               return Status::Ok();
             }};
    table_ = at_base_;
    for (EffectsSweep sweep(&table_); !sweep.HasReached(base);) {
      sweep.Step(base, 3);
    }
    machine_ = std::make_unique<StateMachine>(&table_, 3, kSessionRest, kTwoKeys);
    Grow(tip);
    Reopen();
  }

  /// Gives the pruned node the index that it had at this slot.
  void IndexBeforePruning(Slot slot) {
    while (index_->slot() < slot) {
      index_->Add(*chain_.at(index_->slot()), whole_);
    }
  }
  void Reopen() {
    index_ = std::make_unique<VersionIndex>(&index_table_, 1024);
    history_ = std::make_unique<History>(machine_.get(), index_.get(), [this](Slot slot) {
      EXPECT_GT(slot, base_.slot);
      return chain_.at(slot - 1);
    });
    history_->SetBase(base_);
  }
  Status Index() {
    if (index_->slot() < base_.slot) {
      return index_->Seed(base_, chain_.at(base_.slot - 1)->hash, 2);
    }
    index_->AddStep(*chain_.at(index_->slot()), *machine_);
    return Status::Ok();
  }
  /// Works on the index only when the read needs it.
  Result<api::RangePart> Read(const api::RangeCall& call) {
    Result<api::RangePart> part = history_->Read(call, limits_);
    while (part.status().code() == Code::kUnavailable && Index().ok()) {
      part = history_->Read(call, limits_);
    }
    return part;
  }

  void ExpectSame(const api::RangeCall& call) {
    api::RangePart expected = whole_history_.Read(call, limits_).value();
    const auto older = std::ranges::find_if(
        expected.entries, [this](const Entry& one) { return one.revision <= base_.revision; });
    if (call.view == api::View::kVersions && older != expected.entries.end()) {
      expected.entries.erase(older + (older->deleted() ? 0 : 1), expected.entries.end());
    }
    for (Entry& entry : expected.entries) {
      entry.time = entry.slot <= base_.slot ? 0 : entry.time;
    }
    const Result<api::RangePart> part = Read(call);
    ASSERT_TRUE(part.ok()) << part.status().message();
    ASSERT_EQ(part->entries, expected.entries) << call.revision;
    ASSERT_EQ(part->previous, expected.previous) << call.revision;
    ASSERT_EQ(part->compacted, base_.revision);
  }
  void ExpectSameChanges() {
    for (Revision revision = whole_.revision(); revision >= base_.revision; --revision) {
      ExpectSame({.view = api::View::kChanges, .revision = revision, .with_previous = true});
    }
  }
  void ExpectSameVersions() {
    for (Revision revision = base_.revision; revision <= whole_.revision(); ++revision) {
      ExpectSame({.view = api::View::kAt, .revision = revision});
    }
    for (const char* key : {"u", "v", "w", "x", "y", "z"}) {
      ExpectSame({.from = key, .view = api::View::kVersions});
    }
  }
  void CatchUp() { ASSERT_TRUE(Read({.view = api::View::kVersions}).ok()); }

  [[nodiscard]] const Base& base() const { return base_; }
  [[nodiscard]] VersionIndex& index() { return *index_; }
  [[nodiscard]] History& history() { return *history_; }
  [[nodiscard]] const StateMachine& machine() const { return *machine_; }
  [[nodiscard]] const MemoryTable& table() const { return table_; }
  [[nodiscard]] MemoryTable& whole_table() { return whole_table_; }
  /// The keys of the index's rows of versions and blocks.
  [[nodiscard]] std::vector<std::string> IndexRows() const {
    std::vector<std::string> rows;
    index_table_.Scan("b", "", [&rows](std::string_view key, std::string_view /*value*/) {
      if (!key.starts_with('n')) {
        rows.emplace_back(key);
      }
      return true;
    });
    return rows;
  }

  bool fails = false;

 private:
  void Add(std::vector<Request> requests) {
    chain_.push_back(chain::Seal(chain_.size() + 1, whole_.applied_hash(),
                                 kSessionRest * chain_.size(), std::move(requests)));
    whole_.Apply(*chain_.back());
    whole_index_.Add(*chain_.back(), whole_);
    if (machine_ != nullptr) {
      machine_->Apply(*chain_.back());
    }
  }
  void Grow(Slot tip) {
    while (chain_.size() < tip) {
      std::vector<Request> requests(1 + random_.Below(3));
      for (Request& request : requests) {
        request = random_.Next();
        request.client = 1 + random_.Below(5);  // More than there are sessions.
        request.sequence = request.first_open = ++sequence_;
        request.session_base = chain_.size();
      }
      Add(std::move(requests));
    }
  }

  RandomRequests random_;
  Sequence sequence_ = 0;
  std::vector<BlockPtr> chain_;
  PartLimits limits_{.blocks = 1000, .block_bytes = 1 << 30};
  MemoryTable whole_table_;
  StateMachine whole_{&whole_table_, 3, kSessionRest, kTwoKeys};
  MemoryTable whole_index_table_;
  VersionIndex whole_index_{&whole_index_table_};
  History whole_history_{&whole_, &whole_index_, [this](Slot slot) { return chain_.at(slot - 1); }};
  MemoryTable at_base_;
  Base base_;
  MemoryTable table_;
  std::unique_ptr<StateMachine> machine_;
  MemoryTable index_table_;
  std::unique_ptr<VersionIndex> index_;
  std::unique_ptr<History> history_;
};

TEST(PastAtBaseTest, ABaseAndItsBlocksGiveTheTableAndThePastOfTheWholeChain) {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    SCOPED_TRACE(seed);
    PastAtBase past(seed, 10 + seed, 40 + seed % 3 * 10);
    past.IndexBeforePruning(seed % 4 * 13);
    past.ExpectSameChanges();
    past.ExpectSameVersions();
    past.Reopen();
    past.ExpectSameChanges();
    for (EffectsSweep sweep(&past.whole_table()); !sweep.HasReached(past.base().slot);) {
      sweep.Step(past.base().slot);
    }
    EXPECT_TRUE(past.table() == past.whole_table());
  }
}

TEST(PastAtBaseTest, NothingPassesTheBaseEvenIfItGoesOn) {
  PastAtBase past(1, 30, 40);
  past.IndexBeforePruning(40);
  const Revision first = past.base().revision;
  for (const api::View view : {api::View::kAt, api::View::kChanges}) {
    const api::RangeCall call{
        .view = view, .revision = first - 1, .change_offset = 1, .is_continuation = true};
    EXPECT_EQ(past.Read(call).status().code(), Code::kCompacted);
    EXPECT_EQ(FirstReadableRevision(past.machine(), past.history().base(), call),
              view == api::View::kAt ? first : first + 1);
  }
  EXPECT_EQ(past.history().ChangesIn(30).status().code(), Code::kCompacted);
  const std::vector<Entry> kept = past.Read({.view = api::View::kAt, .revision = first})->entries;
  ASSERT_FALSE(kept.empty());
  for (const Entry& entry : kept) {
    api::RangeCall call{
        .from = entry.key, .view = api::View::kVersions, .revision = entry.revision};
    EXPECT_EQ(past.Read(call)->entries, std::vector<Entry>{entry});
    --call.revision;
    EXPECT_EQ(past.Read(call).status().code(), Code::kCompacted);
  }
}

TEST(PastAtBaseTest, NoStepOfTheSweepChangesThePastAndItEndsWithASeededIndex) {
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE(seed);
    PastAtBase swept(seed, 30, 34);
    swept.IndexBeforePruning(34);
    for (int step = 0; !swept.index().IsSwept(30); ++step) {
      swept.index().Sweep(30, 1 + seed % 3);
      swept.ExpectSameVersions();
      if (step == 40) {
        swept.Reopen();
      }
    }
    swept.Reopen();
    EXPECT_TRUE(swept.index().IsSwept(30));
    PastAtBase seeded(seed, 30, 34);
    seeded.IndexBeforePruning(20);
    seeded.CatchUp();
    EXPECT_EQ(swept.IndexRows(), seeded.IndexRows());
  }
}

TEST(PastAtBaseTest, SeedingGoesOnAfterARestartAndAfterAnError) {
  PastAtBase past(2, 30, 40);
  past.IndexBeforePruning(10);
  int errors = 0;
  for (; past.index().slot() < 30; past.fails = !past.fails) {
    errors += past.Index().ok() ? 0 : 1;
    past.Reopen();
  }
  EXPECT_GT(errors, 0);
  past.fails = false;
  EXPECT_EQ(past.index().floor(), 30U);
  past.ExpectSameVersions();
  past.Reopen();
  past.fails = true;
  EXPECT_EQ(past.Read({.view = api::View::kAt, .revision = past.base().revision}).status().code(),
            Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::kv
