#pragma once
// Streams blocks from the ledger in slot order. Background threads read, decode and verify them
// ahead of the consumer. The buffer holds a few MiB, regardless of chain length and block size.
//
// The slots are divided into segments. Each thread claims the next segment and reads it in batches.
// A thread may add a batch if the buffer has capacity or if the consumer is waiting for exactly
// this batch, so the threads never deadlock.

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "storage/ledger/ledger.h"

namespace cairn::storage {

class BlockStream {
 public:
  /// Streams the slots from..to, inclusive, or nothing if `from` > `to`. `ledger` must outlive the
  /// stream and must not be written meanwhile. Requires: `to` is not above the tip.
  BlockStream(const storage::Ledger* ledger, Slot from, Slot to);
  /// Joins the threads, which stop after their current batch.
  ~BlockStream();
  BlockStream(const BlockStream&) = delete;
  BlockStream& operator=(const BlockStream&) = delete;

  /// Returns the next batch, or an empty one at the end. Each block is verified, and linked to its
  /// predecessor within the batch. Pass earlier batches as `used`: their unshared blocks are
  /// reused, because allocating and freeing requests takes a sixth of the time. Returns the error
  /// of Ledger::ReadRange at a damaged block; Next must not be called again after an error.
  Result<std::vector<BlockPtr>> Next(std::vector<BlockPtr> used = {});

 private:
  using Spares = std::vector<std::shared_ptr<Block>>;

  struct Batch {
    Result<std::vector<BlockPtr>> blocks;
    std::size_t bytes = 0;
  };
  struct Segment {
    Slot last = 0;
    std::deque<Batch> batches;
    bool complete = false;  // No more batches will be added.
  };

  void RunReader();
  /// Claims the next segment for the calling thread, and refills `spares`. Returns the segment's
  /// first slot, or nullopt if none is left.
  std::optional<Slot> ClaimSegment(Spares* spares);
  void ReadSegment(Slot first, Spares* spares);
  /// Waits until the batch may be added. Returns false if the stream is stopping.
  bool AddBatch(Slot first, Batch batch, bool complete);

  const storage::Ledger* ledger_;
  const Slot to_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<Slot, Segment> segments_;  // Claimed but not consumed, by first slot.
  std::size_t buffered_bytes_ = 0;
  Spares spares_;
  Slot first_unclaimed_;
  bool stop_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace cairn::storage
