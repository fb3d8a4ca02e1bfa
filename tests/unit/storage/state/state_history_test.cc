// What a watch reads from the state on disk (core/kv/history.h).

#include <gtest/gtest.h>

#include "core/chain/block_format.h"
#include "core/kv/history.h"
#include "storage/state/state.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// The parameter: whether the small values are in files too.
class StateHistoryTest : public ::testing::TestWithParam<bool> {
 protected:
  static constexpr std::size_t kKeys = 24;

  void PutAll(std::size_t bytes) {
    for (std::size_t key = 0; key < kKeys; ++key) {
      const Slot slot = machine_.applied() + 1;
      chain_.push_back(chain::Seal(
          slot, machine_.applied_hash(), slot,
          {{1, slot, slot, 0, Op::kPut, std::to_string(key), std::string(bytes, 'v')}}));
      machine_.Apply(*chain_.back());
    }
  }

  const TempDirectory directory_;
  const std::unique_ptr<State> state_ =
      State::Open(directory_.path(), {.overlay_bytes = 64 << 20, .read_bytes = 1}).value();
  kv::StateMachine machine_{state_.get(), 10};
  std::vector<BlockPtr> chain_;
  kv::MemoryTable index_table_;
  const kv::VersionIndex index_{&index_table_};
  kv::History history_{&machine_, &index_, [this](Slot slot) { return chain_.at(slot - 1); }};
};

TEST_P(StateHistoryTest, ChangesThatReplaceLargeValuesAreReadInSteps) {
  PutAll(1 << 20);
  ASSERT_TRUE(state_->Flush().ok());
  const api::RangeCall watch{.view = api::View::kChanges, .revision = machine_.revision()};
  PutAll(1);
  PutAll(1);
  ASSERT_TRUE(!GetParam() || state_->Flush().ok());
  std::size_t steps = 1;
  while (!history_.Read(watch).ok()) {
    ASSERT_LT(++steps, kKeys) << "each step goes on from the last one";
  }
  EXPECT_GE(steps, 5U);
  const api::RangePart part = history_.Read(watch).value();
  ASSERT_EQ(part.entries.size(), 2 * kKeys);
  for (std::size_t i = 0; i < part.entries.size(); ++i) {
    EXPECT_EQ(part.entries[i].version, 2 + i / kKeys);
    EXPECT_EQ(part.entries[i].created, 2 + i % kKeys);
  }
}

INSTANTIATE_TEST_SUITE_P(Flushed, StateHistoryTest, ::testing::Bool());

}  // namespace
}  // namespace cairn::storage
