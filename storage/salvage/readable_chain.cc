#include "storage/salvage/readable_chain.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "storage/ledger/ledger.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/salvage/chain_walk.h"

namespace cairn::storage {

ReadableChain::ReadableChain(std::string path, std::unique_ptr<LedgerFragments> fragments)
    : path_(std::move(path)), fragments_(std::move(fragments)) {}

ReadableChain::~ReadableChain() = default;

Result<std::unique_ptr<ReadableChain>> ReadableChain::Open(const std::string& ledger_dir,
                                                           const Options& options) {
  Result<LedgerFragments> fragments = LedgerFragments::Open(ledger_dir, nullptr);
  CAIRN_RETURN_IF_ERROR(fragments.status());
  CAIRN_RETURN_IF_ERROR(fragments->CheckVersionSupported());
  std::unique_ptr<ReadableChain> readable(new ReadableChain(
      ledger_dir, std::make_unique<LedgerFragments>(std::move(fragments).value())));
  const std::vector<HeadRecord>& heads = readable->fragments_->heads();
  const auto head = std::ranges::find(heads, options.genesis, &HeadRecord::genesis);
  HeadRecord& record = readable->record_;
  record.genesis = record.tip_hash = options.genesis;
  record = head == heads.end() ? record : *head;
  readable->recorded_tip_ = record.head.tip;
  if (options.scan_past_head) {
    readable->ScanPastHead();
  }
  readable->Walk(options.up_to);
  CAIRN_RETURN_IF_ERROR(readable->fragments_->CheckNoIoError());
  if (head == heads.end() && record.head.tip == 0) {
    return Status::NotFound("nothing of this cluster's chain can be read in " + ledger_dir + ".");
  }
  return readable;
}

void ReadableChain::ScanPastHead() {
  while (const BlockPtr next = fragments_->Find(record_.head.tip + 1, std::nullopt)) {
    if (next->header.parent != record_.tip_hash) {
      return;
    }
    record_.head.tip = next->slot();
    record_.tip_hash = next->hash;
  }
}

void ReadableChain::Walk(Slot up_to) {
  ChainWalk walk(record_, nullptr, [this](Slot slot, const std::optional<Hash>& hash) {
    BlockPtr block = fragments_->Find(slot, std::nullopt);
    if (block != nullptr && hash && block->hash != *hash) {
      block = fragments_->Find(slot, hash);
      if (block != nullptr) {
        shadowed_hashes_[slot] = *hash;
      }
    }
    return block;
  });
  record_.head.tip = 0;
  record_.tip_hash = record_.genesis;
  Slot previous_slot = 0;  // The lowest slot so far.
  while (const BlockPtr block = walk.Next()) {
    if (block->slot() > up_to) {
      continue;
    }
    if (previous_slot == 0) {
      record_.head.tip = block->slot();
      record_.tip_hash = block->hash;
    } else if (block->slot() + 1 < previous_slot) {
      gaps_.push_back({block->slot() + 1, previous_slot - 1});
    }
    previous_slot = block->slot();
  }
  if (const Slot lowest = std::max<Slot>(record_.lifecycle.base, 1); previous_slot > lowest) {
    gaps_.push_back({lowest, previous_slot - 1});
  }
  std::ranges::reverse(gaps_);
  suspect_ranges_ = walk.holes();
  record_.head.decided = std::min(record_.head.decided, record_.head.tip);
}

bool ReadableChain::IsSuspect(Slot slot) const { return HoleAt(suspect_ranges_, slot) != nullptr; }

Result<BlockPtr> ReadableChain::Read(Slot slot) const {
  const auto gap = std::ranges::lower_bound(gaps_, slot, {}, &Gap::last);
  const bool pruned = slot > 0 && slot < record_.lifecycle.base;
  if (pruned || slot > record_.head.tip || (gap != gaps_.end() && gap->first <= slot)) {
    return BlockPtr();
  }
  const auto shadowed = shadowed_hashes_.find(slot);
  const BlockPtr block = fragments_->Find(slot, slot == 0 ? std::optional(record_.genesis)
                                                : shadowed == shadowed_hashes_.end()
                                                    ? std::nullopt
                                                    : std::optional(shadowed->second));
  const Status io_status = block == nullptr ? fragments_->CheckNoIoError() : Status::Ok();
  return io_status.ok() ? Result<BlockPtr>(block) : io_status;
}

}  // namespace cairn::storage
