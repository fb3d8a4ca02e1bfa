#include "storage/state/state_hasher.h"

#include <gtest/gtest.h>

#include <string>

#include "core/kv/changes.h"
#include "core/kv/digests.h"
#include "core/kv/store.h"
#include "tests/unit/storage/base_stage.h"

namespace cairn::storage {
namespace {

class StateHasherTest : public ::testing::Test {
 protected:
  /// Applies one block that overwrites these keys in the state and in its model.
  void Overwrite(int first, int end, std::size_t bytes) {
    ++revision_;
    for (kv::Table* const table : std::initializer_list<kv::Table*>{state_.get(), &model_}) {
      kv::Store store(table);
      for (int key = first; key < end; ++key) {
        store.Put(std::to_string(key), std::string(bytes, 'x'), 0, {revision_, revision_});
      }
      table->Put("a", std::string(1, table == &model_ ? '\4' : '\6') + "position");
      table->EndBlock();
    }
  }
  [[nodiscard]] std::uint64_t DigestOfModel() const {
    return kv::DigestState(model_, [](std::size_t /*bytes*/) { return true; }).value_or(0);
  }

  const TempDirectory directory_;
  const std::unique_ptr<State> state_ = State::Open(directory_.Sub("node"), {}).value();
  kv::MemoryTable model_;
  Revision revision_ = 1;
};

TEST_F(StateHasherTest, ItHashesTheCapturedStateWhileBlocksGoOnAndWritesNothing) {
  Overwrite(0, 300, 5000);
  ASSERT_TRUE(state_->Flush().ok());
  Overwrite(200, 3000, 200);
  const std::uint64_t expected = DigestOfModel();
  const std::uint64_t generation = state_->generation();
  StateHasher hasher(state_.get());
  std::optional<Result<std::uint64_t>> digest;
  for (int blocks = 0; !(digest = hasher.Poll()); ++blocks) {
    if (blocks < 5) {
      Overwrite(100, 3100, 100);
    }
  }
  EXPECT_EQ(digest->value(), expected);
  EXPECT_NE(DigestOfModel(), expected);
  EXPECT_EQ(state_->generation(), generation);
}

TEST_F(StateHasherTest, TheDigestCoversEachKindOfRowAndNeverChangesItsDefinition) {
  Overwrite(0, 3, 10);
  EXPECT_EQ(DigestOfModel(), 0x05fc202432a813ddU);
  for (const std::string& row :
       {std::string("k1"), kv::EffectsRecorder::RowKey(1), std::string("s1")}) {
    const std::uint64_t before = DigestOfModel();
    model_.Put(row, "changed");
    EXPECT_NE(DigestOfModel(), before) << row;
  }
}

}  // namespace
}  // namespace cairn::storage
