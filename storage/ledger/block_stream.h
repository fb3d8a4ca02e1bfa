#pragma once
// A stream of blocks from the ledger. Its own threads read, decode and verify the blocks ahead of
// the consumer, which gets them in order. It holds a few MiB, however long the chain and however
// large its blocks are.
//
// The chain is divided into parts. Each thread claims the next part and reads it piece by piece. A
// piece may be added if there is room, or if the consumer is waiting for exactly this piece. So the
// threads never deadlock.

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
  /// Streams the blocks from..to, inclusive; none if `from` is above `to`. The ledger is not owned,
  /// must outlive this object, and must not be written meanwhile. Requires: `to` is not above the
  /// tip.
  BlockStream(const storage::Ledger* ledger, Slot from, Slot to);
  /// Waits for the threads, which stop after the piece that they are reading.
  ~BlockStream();
  BlockStream(const BlockStream&) = delete;
  BlockStream& operator=(const BlockStream&) = delete;

  /// The next blocks. Each is verified by itself and linked to the one before it in the same
  /// result. `used` holds blocks of earlier results: those that nobody else references are reused
  /// for decoding, because allocating and freeing each request was a sixth of the work. Empty at
  /// the end. An error (Ledger::ReadRange) replaces the piece with the damaged block; Next must not
  /// be called after it.
  Result<std::vector<BlockPtr>> Next(std::vector<BlockPtr> used = {});

 private:
  using Spares = std::vector<std::shared_ptr<Block>>;

  struct Piece {
    Result<std::vector<BlockPtr>> blocks;
    std::size_t bytes = 0;
  };
  struct Part {
    Slot last = 0;
    std::deque<Piece> pieces;
    bool whole = false;  // Complete: no more pieces are added.
  };

  void Work();
  /// Claims the next part for the calling thread and returns its first slot, with spares for its
  /// blocks. Empty if no part is left.
  std::optional<Slot> Claim(Spares* spares);
  void ReadPart(Slot first, Spares* spares);
  /// False if the piece is no longer wanted.
  bool Add(Slot first, Piece piece, bool whole);

  const storage::Ledger* ledger_;
  const Slot to_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<Slot, Part> parts_;  // Claimed parts that are not yet consumed, by first slot.
  std::size_t bytes_ = 0;       // Of all pieces.
  Spares spares_;
  Slot unclaimed_;
  bool stop_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace cairn::storage
