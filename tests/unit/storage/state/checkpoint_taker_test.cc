#include "storage/state/checkpoint_taker.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <random>

#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/state/frozen_state.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/base_stage.h"

namespace cairn::storage {
namespace {

class CheckpointTakerTest : public BaseStage {
 protected:
  void Open(const std::string& name, std::size_t overlay_bytes) {
    machine_.reset();
    state_.reset();
    state_ = State::Open(path_, {.overlay_bytes = overlay_bytes, .name = name}).value();
    machine_ = std::make_unique<kv::StateMachine>(state_.get(), MaxSessions());
  }
  /// Pauses as often as it can.
  void ApplyUpTo(Slot slot) {
    while (machine_->applied() < slot) {
      kv::KeyBudget budget(1);
      (void)machine_->Apply(chain_.at(machine_->applied() + 1), &budget);
    }
  }
  std::unique_ptr<CheckpointTaker> Take(const chain::LevelReader& levels) {
    return std::make_unique<CheckpointTaker>(path_, machine_->applied(), state_.get(),
                                             node_.ledger.get(), levels);
  }

  node::DurableState node_ = StartAt(kTip);
  std::unique_ptr<State> state_;
  std::unique_ptr<kv::StateMachine> machine_;
};

TEST_F(CheckpointTakerTest, TheDigestDependsOnTheChainAlone) {
  const Hash expected = DigestAt(kBase);
  for (unsigned seed = 0; seed < 6; ++seed) {
    std::mt19937 random(seed);
    const std::size_t overlay_bytes = seed < 2 ? std::size_t{12} << 20 : 1000 * seed;
    for (Slot slot = 0; slot < kBase;) {
      Open("state" + std::to_string(seed), overlay_bytes);  // as after a crash
      slot = std::min<Slot>(kBase, slot + 1 + random() % 200);
      ApplyUpTo(slot);
      ASSERT_TRUE(random() % 2 == 0 || state_->Flush().ok());
    }
    const auto taker = Take(Levels());
    while (machine_->applied() < kTip) {
      ApplyUpTo(machine_->applied() + 1);
      if (seed % 2 == 0) {
        (void)taker->Poll();
      }
    }
    const CheckpointTaker::FileResult file = AwaitCheckpoint(taker.get());
    ASSERT_TRUE(file.ok()) << file.status().message();
    EXPECT_EQ(file.value()->index()->digest(), expected) << seed;
    EXPECT_EQ(RowsOf(*state_, 0), RowsOf(TableAt(kTip), 0));
  }
}

TEST_F(CheckpointTakerTest, AStateOfFormatFiveGivesTheSameDigest) {
  Open("older", 1 << 20);
  ApplyUpTo(kBase);
  state_->Put("a", '\5' + state_->Get("a")->substr(1));
  state_->EndBlock();
  EXPECT_EQ(AwaitCheckpoint(Take(Levels()).get()).value()->index()->digest(), DigestAt(kBase));
}

TEST_F(CheckpointTakerTest, SeparateValuesGiveTheSameDigestAndALoadSeparatesTheOlderOnes) {
  constexpr Slot kSlot = kTip + 1;
  chain_.push_back(chain::Seal(
      kSlot, chain_.back()->hash, chain_.back()->header.time,
      {MakeVersionRequest(kFifthVersion), {1, kSlot, kSlot, 0, Op::kPut, "large1", Large(kSlot)}}));
  Open("upgraded", 12 << 20);
  for (const Slot slot : {kTip, kSlot}) {
    ApplyUpTo(slot);
    ASSERT_TRUE(state_->Flush().ok());
  }
  for (const bool is_loaded : {false, true}) {
    EXPECT_TRUE(kv::IsSeparate(state_->GetHead("klarge1").value()));
    EXPECT_EQ(kv::IsSeparate(state_->GetHead("klarge2").value()), is_loaded);
    std::string file;
    const auto append = [&file](std::string_view bytes) {
      file += bytes;
      return Status::Ok();
    };
    const auto block = [this](Slot at) -> Result<BlockPtr> { return chain_.at(at); };
    const auto index = checkpoint::Write({kSlot, state_->Capture().get(), block, Levels()}, append);
    EXPECT_EQ(index.value()->digest(), DigestAt(kSlot));
    Open(is_loaded ? "reloaded" : "loaded", 1000);
    ASSERT_TRUE(
        state_->LoadBase(checkpoint::FileReader::FromString(file).value(), [](std::size_t) {})
            .ok());
    EXPECT_TRUE(RowsOf(*state_, kSlot) == RowsOf(TableAt(kSlot), kSlot));
  }
}

TEST_F(CheckpointTakerTest, TheStateIsDurableUpToATakenCheckpoint) {
  Open("durable", 12 << 20);
  ApplyUpTo(kBase);
  ASSERT_TRUE(AwaitCheckpoint(Take(Levels()).get()).ok());
  Open("durable", 12 << 20);
  EXPECT_EQ(machine_->applied(), kBase);
}

TEST_F(CheckpointTakerTest, ACapturedStateIgnoresLaterBlocks) {
  Open("captured", 12 << 20);
  ApplyUpTo(100);
  const std::unique_ptr<FrozenState> frozen = state_->Capture();
  ApplyUpTo(kTip);
  ASSERT_TRUE(state_->Flush().ok());
  EXPECT_EQ(RowsOf(*frozen, 0), RowsOf(TableAt(100), 0));
}

TEST_F(CheckpointTakerTest, ItWaitsForTheHistoryAndCanBeGivenUp) {
  Open("waits", 12 << 20);
  ApplyUpTo(kBase);
  auto taker = Take([](std::size_t, std::uint64_t, std::size_t) { return std::vector<Hash>(); });
  ASSERT_TRUE(state_->Flush().ok());
  EXPECT_FALSE(taker->Poll().has_value());
  taker = Take(Levels());
  (void)taker->Poll();
  taker.reset();
  EXPECT_TRUE(ListFiles(CheckpointFolder(path_), ".new")->empty());
}

TEST_F(CheckpointTakerTest, AValueThatCantBeReadLeavesNoFile) {
  Open("rotten", 12 << 20);
  ApplyUpTo(289);
  ASSERT_TRUE(state_->Flush().ok());
  ApplyUpTo(kBase);
  ASSERT_TRUE(state_->Flush().ok());
  AwaitRocksDb();
  const std::string file = path_ + "/rotten/" + ListFiles(path_ + "/rotten", ".blob")->back();
  FlipBit(file, ReadFile(file).find("290x") + 100);
  EXPECT_EQ(AwaitCheckpoint(Take(Levels()).get()).status().code(), Code::kIntegrity);
  EXPECT_TRUE(ListFiles(CheckpointFolder(path_), "")->empty());
}

}  // namespace
}  // namespace cairn::storage
