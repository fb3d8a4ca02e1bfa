#include "storage/state/state_weight.h"

#include <gtest/gtest.h>

#include <string>

#include "core/kv/changes.h"
#include "tests/unit/storage/base_stage.h"

namespace cairn::storage {
namespace {

std::uint64_t Weigh(const State& state) {
  StateWeight weight(&state);
  while (!weight.ScanOverlays()) {
  }
  while (!weight.ScanDatabase()) {
  }
  return weight.bytes().value_or(~std::uint64_t{0});
}

TEST(StateWeightTest, EachKeyCountsOnceInWhicheverLayerItLies) {
  const TempDirectory directory;
  const std::unique_ptr<State> state = State::Open(directory.Sub("node"), {}).value();
  EXPECT_EQ(Weigh(*state), 0);
  const auto put = [&](int first, int end, std::size_t bytes) {
    for (int number = first; number < end; ++number) {
      state->Put("s" + std::to_string(10'000 + number), std::string(bytes, 'x'));
    }
    state->EndBlock();
  };
  constexpr std::uint64_t kRow = 13 + 6;
  put(0, 6000, 1000);  // It takes several steps of each kind.
  EXPECT_EQ(Weigh(*state), 6000 * (kRow + 1000));
  ASSERT_TRUE(state->Flush().ok());
  EXPECT_EQ(Weigh(*state), 6000 * (kRow + 1000));

  put(0, 2000, 100);
  ASSERT_FALSE(state->WriteUpTo(state->GenerationOfPresent()));
  for (int number = 1000; number < 3000; ++number) {
    state->Erase("s" + std::to_string(10'000 + number));
  }
  state->Put(kv::EffectsRecorder::RowKey(7), "no checkpoint has effects");
  const std::uint64_t left = 1000 * (kRow + 100) + 3000 * (kRow + 1000);
  EXPECT_EQ(Weigh(*state), left);
  ASSERT_TRUE(state->Flush().ok());
  EXPECT_EQ(Weigh(*state), left);
}

TEST(StateWeightTest, ItCountsTheKeysOfTheStoreAndNoOtherRows) {
  const TempDirectory directory;
  const std::unique_ptr<State> state = State::Open(directory.Sub("node"), {}).value();
  kv::Store store(state.get());
  for (const char* const key : {"written", "replaced", "deleted"}) {
    store.Put(key, "1", 0, {1, 2});
  }
  state->Put("s", "a session");
  ASSERT_TRUE(state->Flush().ok());
  store.Put("replaced", "2", 0, {2, 3});
  store.Put("new", "2", 0, {2, 3});
  ASSERT_TRUE(store.Delete("deleted"));
  StateWeight weight(state.get());
  while (!weight.ScanOverlays() || !weight.ScanDatabase()) {
  }
  EXPECT_EQ(weight.keys(), 3U);
}

class WeightOfABaseTest : public BaseStage {};

TEST_F(WeightOfABaseTest, ItIsAboutTheSizeOfTheCheckpointEvenIfValuesArePlaced) {
  node::DurableState node = StartAt(kBase);
  const auto weight = static_cast<double>(Weigh(*node.state));
  Prune(&node);
  const auto file = static_cast<double>(node.base->get()->index()->file_bytes());
  // The file also has the history, and the block at its slot with one large value.
  EXPECT_NEAR(weight, file - static_cast<double>(Large(kBase).size()), 20'000);
}

}  // namespace
}  // namespace cairn::storage
