#pragma once
// Implements the engine's Clock and Storage (core/engine/environment.h) on a real machine.

#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "base/system/clock.h"
#include "base/system/worker.h"
#include "core/engine/environment.h"
#include "node/durable_state.h"
#include "storage/state/state_eraser.h"

namespace cairn::node {

class SystemClock final : public engine::Clock {
 public:
  Micros Now() override { return system::MonotonicNow(); }
  engine::TimeIsUp StartTimeLimit(Micros time) override {
    return [work = system::CpuBudget(time)]() mutable { return work.IsExhausted(); };
  }
};

class DiskStorage final : public engine::Storage {
 public:
  /// `durable` is not owned. `recent` returns a decided block if it is in memory, or else null.
  DiskStorage(const DurableState* durable, std::function<BlockPtr(Slot)> recent)
      : durable_(durable), recent_(std::move(recent)) {}

  Result<BlockPtr> ReadBlock(Slot slot) override;
  std::size_t ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) override;
  const kv::Base& Base() override;
  std::unique_ptr<const kv::TableView> Snapshot() override { return durable_->state->Snapshot(); }
  std::uint64_t SnapshotGeneration() override { return durable_->state->generation(); }
  Result<kv::Table*> OpenIndex() override;
  Status DiscardIndex() override;
  void DeferIndexCompactions(bool defers) override { index_->DeferMerges(defers); }
  void ShrinkIndex() override;
  void DeleteIndex() override;
  [[nodiscard]] bool IsIndexBusy() const override {
    return (shrinker_ != nullptr && !shrinker_->is_deferred()) || worker_.IsBusy();
  }

  /// Advances the shrinking of the version index. Call it once per turn.
  void Poll();
  [[nodiscard]] int IndexLevelZeroTables() const { return index_ ? index_->LevelZeroTables() : 0; }

 private:
  /// Returns the unverified bytes of a block, valid until the next call, or "" after an error.
  [[nodiscard]] std::string_view EncodedBlock(Slot slot);

  const DurableState* durable_;
  std::function<BlockPtr(Slot)> recent_;
  // RocksDB can only read whole blocks, and the next values are probably in the same blocks.
  std::deque<std::pair<Slot, std::string>> block_cache_;
  kv::Base base_;
  std::unique_ptr<storage::State> index_;
  std::unique_ptr<storage::StateEraser> shrinker_;
  // An index that is being opened or deleted. Owned by worker_ while it is busy.
  std::optional<Result<std::unique_ptr<storage::State>>> detached_index_;
  system::Worker worker_;  // Opens and deletes the index.
};

}  // namespace cairn::node
