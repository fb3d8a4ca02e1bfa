#pragma once
// The clock and the stored data, as the engine sees them. The node implements these interfaces with the
// system and RocksDB, and the simulator in memory. The other interfaces are in clients.h and turn.h.

#include <functional>
#include <memory>
#include <span>

#include "core/engine/clients.h"
#include "core/kv/base.h"
#include "core/kv/effects_sweep.h"
#include "core/kv/part_limits.h"
#include "core/kv/state_machine.h"

namespace cairn::engine {

using TimeIsUp = std::function<bool()>;

class Clock {
 public:
  virtual ~Clock() = default;
  /// Returns the monotonic time.
  [[nodiscard]] virtual Micros Now() = 0;
  /// Returns a function that becomes true after about this much processor time.
  [[nodiscard]] virtual TimeIsUp Limit(Micros time) = 0;
};

class Storage {
 public:
  virtual ~Storage() = default;

  /// Reads a decided block, from the base on.
  [[nodiscard]] virtual Result<BlockPtr> ReadBlock(Slot slot) = 0;
  /// See kv::History::ReadBytes.
  virtual std::size_t ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) = 0;
  /// Returns the checkpoint that replaces the pruned blocks. It does not move during Calls::EndTurn.
  [[nodiscard]] virtual const kv::Base& Base() = 0;

  /// Freezes the present state. Snapshots of one generation share their memory.
  [[nodiscard]] virtual std::unique_ptr<const kv::TableView> Snapshot() = 0;
  [[nodiscard]] virtual std::uint64_t SnapshotGeneration() = 0;

  /// Opens or creates the table of the version index. Returns kIntegrity if it is damaged, and kUnavailable
  /// if the work continues in the background: ask again when IsIndexBusy is false.
  [[nodiscard]] virtual Result<kv::Table*> OpenIndex() = 0;
  /// Closes the table and sets it aside, so that the next OpenIndex returns an empty one.
  virtual Status DiscardIndex() = 0;
  virtual void DeferIndexMerges(bool defers) = 0;
  /// These two free space in the background, while IsIndexBusy is true. The second closes the table.
  virtual void ShrinkIndex() = 0;
  virtual void DeleteIndex() = 0;
  [[nodiscard]] virtual bool IsIndexBusy() const = 0;
};

/// Nodes use the defaults. The simulator uses small sizes, so that a few keys exceed them.
struct Sizes {
  kv::PartLimits part = {};
  std::size_t undo_bytes = std::size_t{32} << 20;
  /// With ten million keys, a Bloom filter of 4 MiB still spares the index four of five searches.
  std::size_t filter_bits = std::size_t{1} << 25;
  std::size_t swept_rows = kv::kSweptRows;  ///< In one step of the index.
  Revision lag = 128;                       ///< Watches that are further behind share their reads.
};

/// Nothing is owned. This object and its targets must outlive the engine's objects.
struct Environment {
  NodeId node = 0;
  kv::StateMachine* machine = nullptr;
  Clock* clock = nullptr;
  Storage* storage = nullptr;
  Clients* clients = nullptr;
  Sizes sizes = {};
};

}  // namespace cairn::engine
