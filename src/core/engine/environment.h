#pragma once
// The engine's interfaces to the clock and to storage. A node implements them with the system clock
// and RocksDB, and the simulator in memory. The other interfaces are in clients.h and turn.h.

#include <functional>
#include <memory>
#include <span>

#include "core/engine/clients.h"
#include "core/kv/base.h"
#include "core/kv/effects_sweep.h"
#include "core/kv/range.h"
#include "core/kv/state_machine.h"

namespace cairn::engine {

using TimeIsUp = std::function<bool()>;

class Clock {
 public:
  virtual ~Clock() = default;
  /// Returns the monotonic time.
  [[nodiscard]] virtual Micros Now() = 0;
  /// Returns a function that becomes true after about this much CPU time.
  [[nodiscard]] virtual TimeIsUp StartTimeLimit(Micros time) = 0;
};

class Storage {
 public:
  virtual ~Storage() = default;

  /// Reads a decided block at or above the base.
  [[nodiscard]] virtual Result<BlockPtr> ReadBlock(Slot slot) = 0;
  /// Reads a byte range of an encoded block, as kv::History::ReadPartial specifies.
  virtual std::size_t ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) = 0;
  /// Returns the checkpoint that replaces the pruned blocks. It is stable during Calls::EndTurn.
  [[nodiscard]] virtual const kv::Base& Base() = 0;

  /// Returns a frozen view of the current state. Snapshots of one generation share their memory.
  [[nodiscard]] virtual std::unique_ptr<const kv::TableView> Snapshot() = 0;
  [[nodiscard]] virtual std::uint64_t SnapshotGeneration() = 0;

  /// Opens or creates the version index's table. Returns kIntegrity if the table is damaged, and
  /// kUnavailable if opening continues in the background: retry when IsIndexBusy is false.
  [[nodiscard]] virtual Result<kv::Table*> OpenIndex() = 0;
  /// Closes the table and sets it aside, so that the next OpenIndex returns an empty table.
  virtual Status DiscardIndex() = 0;
  virtual void DeferIndexCompactions(bool defer) = 0;
  /// Frees the space of swept rows in the background, while IsIndexBusy is true.
  virtual void ShrinkIndex() = 0;
  /// Closes the table, and deletes it in the background while IsIndexBusy is true.
  virtual void DeleteIndex() = 0;
  [[nodiscard]] virtual bool IsIndexBusy() const = 0;
};

/// Nodes use the defaults. The simulator uses small sizes, so that a few keys exceed them.
struct Sizes {
  kv::PartLimits part_limits = {};
  std::size_t undo_bytes = std::size_t{32} << 20;
  /// With ten million keys, a Bloom filter of 4 MiB still avoids four of five index lookups.
  std::size_t filter_bits = std::size_t{1} << 25;
  std::size_t sweep_rows_per_step = kv::kSweepRowsPerStep;
  Revision watch_lag_threshold = 128;  ///< Watches further behind than this share their reads.
};

/// The engine's dependencies. None is owned; they and this struct must outlive the engine.
struct Environment {
  NodeId node = 0;
  kv::StateMachine* machine = nullptr;
  Clock* clock = nullptr;
  Storage* storage = nullptr;
  Clients* clients = nullptr;
  Sizes sizes = {};
};

}  // namespace cairn::engine
