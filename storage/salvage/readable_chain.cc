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

Result<std::unique_ptr<ReadableChain>> ReadableChain::Open(const std::string& ledger,
                                                           const Options& options) {
  Result<LedgerFragments> fragments = LedgerFragments::Open(ledger, nullptr);
  CAIRN_RETURN_IF_ERROR(fragments.status());
  CAIRN_RETURN_IF_ERROR(fragments->CheckKnown());
  std::unique_ptr<ReadableChain> readable(
      new ReadableChain(ledger, std::make_unique<LedgerFragments>(std::move(fragments).value())));
  const std::vector<HeadRecord>& heads = readable->fragments_->heads();
  const auto head = std::ranges::find(heads, options.genesis, &HeadRecord::genesis);
  HeadRecord& record = readable->record_;
  record.genesis = record.tip_hash = options.genesis;
  record = head == heads.end() ? record : *head;
  readable->named_tip_ = record.head.tip;
  if (options.beyond_the_head) {
    readable->GoBeyondTheHead();
  }
  readable->Walk(options.up_to);
  CAIRN_RETURN_IF_ERROR(readable->fragments_->Refused());
  if (head == heads.end() && record.head.tip == 0) {
    return Status::NotFound("nothing of this cluster's chain can be read in " + ledger + ".");
  }
  return readable;
}

void ReadableChain::GoBeyondTheHead() {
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
        hidden_[slot] = *hash;
      }
    }
    return block;
  });
  record_.head.tip = 0;
  record_.tip_hash = record_.genesis;
  Slot above = 0;  // The lowest slot so far.
  while (const BlockPtr block = walk.Next()) {
    if (block->slot() > up_to) {
      continue;
    }
    if (above == 0) {
      record_.head.tip = block->slot();
      record_.tip_hash = block->hash;
    } else if (block->slot() + 1 < above) {
      gaps_.push_back({block->slot() + 1, above - 1});
    }
    above = block->slot();
  }
  if (const Slot lowest = std::max<Slot>(record_.lifecycle.base, 1); above > lowest) {
    gaps_.push_back({lowest, above - 1});
  }
  std::ranges::reverse(gaps_);
  doubts_ = walk.holes();
  record_.head.decided = std::min(record_.head.decided, record_.head.tip);
}

bool ReadableChain::InDoubt(Slot slot) const { return HoleAt(doubts_, slot) != nullptr; }

Result<BlockPtr> ReadableChain::Read(Slot slot) const {
  const auto gap = std::ranges::lower_bound(gaps_, slot, {}, &Gap::last);
  const bool pruned = slot > 0 && slot < record_.lifecycle.base;
  if (pruned || slot > record_.head.tip || (gap != gaps_.end() && gap->first <= slot)) {
    return BlockPtr();
  }
  const auto hidden = hidden_.find(slot);
  const BlockPtr block =
      fragments_->Find(slot, slot == 0                 ? std::optional(record_.genesis)
                             : hidden == hidden_.end() ? std::nullopt
                                                       : std::optional(hidden->second));
  const Status refused = block == nullptr ? fragments_->Refused() : Status::Ok();
  return refused.ok() ? Result<BlockPtr>(block) : refused;
}

}  // namespace cairn::storage
