#include "storage/ledger/block_stream.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"

namespace cairn::storage {
namespace {

// Decoding and hashing a block costs about twice as much as applying it.
constexpr std::size_t kReaderThreads = 2;
constexpr Slot kBlocksPerSegment = 128;
constexpr std::size_t kStreamBatchBytes = std::size_t{2} << 20;
// Enough to keep the threads busy while the consumer is descheduled.
constexpr std::size_t kMaxReadaheadBytes = std::size_t{8} << 20;

std::size_t TotalEncodedBytes(const Result<std::vector<BlockPtr>>& blocks) {
  std::size_t bytes = 0;
  if (blocks.ok()) {
    for (const BlockPtr& block : blocks.value()) {
      bytes += block->encoded.size();
    }
  }
  return bytes;
}

}  // namespace

BlockStream::BlockStream(const storage::Ledger* ledger, Slot from, Slot to)
    : ledger_(ledger), to_(to), first_unclaimed_(from) {
  const std::size_t segments = from > to ? 0 : (to - from) / kBlocksPerSegment + 1;
  for (std::size_t i = 0; i < std::min(kReaderThreads, segments); ++i) {
    threads_.emplace_back([this] { RunReader(); });
  }
}

BlockStream::~BlockStream() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) {
    thread.join();
  }
}

Result<std::vector<BlockPtr>> BlockStream::Next(std::vector<BlockPtr> used) {
  std::erase_if(used, [](const BlockPtr& block) { return block.use_count() > 1; });
  std::unique_lock<std::mutex> lock(mutex_);
  for (const BlockPtr& block : used) {
    // The block was created as non-const, and nobody else references it any more.
    spares_.push_back(std::const_pointer_cast<Block>(block));
  }
  while (true) {
    // An idle thread always claims the next segment, so this wait ends.
    changed_.wait(lock, [this] {
      return segments_.empty()
                 ? first_unclaimed_ > to_
                 : segments_.begin()->second.complete || !segments_.begin()->second.batches.empty();
    });
    if (segments_.empty()) {
      return std::vector<BlockPtr>();
    }
    Segment& front = segments_.begin()->second;
    if (front.batches.empty()) {
      segments_.erase(segments_.begin());
      changed_.notify_all();
      continue;
    }
    Batch batch = std::move(front.batches.front());
    front.batches.pop_front();
    buffered_bytes_ -= batch.bytes;
    changed_.notify_all();
    return std::move(batch.blocks);
  }
}

void BlockStream::RunReader() {
  Spares spares;
  while (const std::optional<Slot> first = ClaimSegment(&spares)) {
    ReadSegment(*first, &spares);
  }
}

std::optional<Slot> BlockStream::ClaimSegment(Spares* spares) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (stop_ || first_unclaimed_ > to_) {
    return std::nullopt;
  }
  const Slot first = first_unclaimed_;
  const Slot last = std::min(to_, first + kBlocksPerSegment - 1);
  segments_[first].last = last;
  first_unclaimed_ = last + 1;
  while (spares->size() < kBlocksPerSegment && !spares_.empty()) {
    spares->push_back(std::move(spares_.back()));
    spares_.pop_back();
  }
  return first;
}

void BlockStream::ReadSegment(Slot first, Spares* spares) {
  const Slot last = std::min(to_, first + kBlocksPerSegment - 1);
  for (Slot slot = first; slot <= last;) {
    Batch batch{ledger_->ReadRange(slot, last, kBlocksPerSegment, kStreamBatchBytes, spares), 0};
    batch.bytes = TotalEncodedBytes(batch.blocks);
    const bool ok = batch.blocks.ok();
    slot = ok ? batch.blocks->back()->slot() + 1 : last + 1;
    if (!AddBatch(first, std::move(batch), slot > last)) {
      return;
    }
  }
}

bool BlockStream::AddBatch(Slot first, Batch batch, bool complete) {
  std::unique_lock<std::mutex> lock(mutex_);
  Segment& segment = segments_.at(first);
  changed_.wait(lock, [&] {
    const bool awaited = segments_.begin()->first == first && segment.batches.empty();
    return stop_ || awaited || buffered_bytes_ < kMaxReadaheadBytes;
  });
  buffered_bytes_ += batch.bytes;
  segment.batches.push_back(std::move(batch));
  segment.complete = complete;
  changed_.notify_all();
  return !stop_;
}

}  // namespace cairn::storage
