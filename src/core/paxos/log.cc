#include "core/paxos/log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/common/check.h"

namespace cairn::paxos {

Log::Log(const std::vector<BlockPtr>& blocks, Slot decided, Members members)
    : decided_(decided), members_(std::move(members)), decided_at_start_(decided) {
  CAIRN_CHECK(!blocks.empty() && blocks.front()->slot() <= decided,
              "a log holds its decided block");
  blocks_.push_back(blocks.front());
  for (std::size_t i = 1; i < blocks.size(); ++i) {
    CAIRN_CHECK(blocks[i]->slot() == tip() + 1 && blocks[i]->header.parent == tip_hash(),
                "a log has no gap and every block names its parent");
    blocks_.push_back(blocks[i]);
    if (blocks[i]->slot() > decided_) {
      NoteMembers(*blocks[i]);
    } else {
      decided_bytes_ += blocks[i]->encoded.size();
    }
  }
  CAIRN_CHECK(decided_ <= tip(), "what is decided is in the log");
}

BlockPtr Log::At(Slot slot) const {
  return slot < first() || slot > tip() ? nullptr : blocks_[slot - first()];
}

bool Log::Has(Slot slot, const Hash& hash) const {
  const BlockPtr block = At(slot);
  return block != nullptr && block->hash == hash;
}

std::vector<BlockPtr> Log::From(Slot slot) const {
  CAIRN_CHECK(slot >= first(), "only blocks in memory can be taken");
  if (slot > tip()) {
    return {};
  }
  return {blocks_.begin() + static_cast<std::ptrdiff_t>(slot - first()), blocks_.end()};
}

std::vector<BlockPtr> Log::DecidedFrom(Slot slot, std::size_t max_blocks,
                                       std::size_t max_bytes) const {
  CAIRN_CHECK(slot >= first() && slot <= decided_, "only decided blocks in memory can be taken");
  return Part(slot, decided_, max_blocks, max_bytes);
}

std::vector<BlockPtr> Log::Part(Slot slot, Slot last, std::size_t max_blocks,
                                std::size_t max_bytes) const {
  CAIRN_CHECK(slot >= first() && slot <= last && last <= tip(),
              "only blocks of the log in memory can be taken");
  std::vector<BlockPtr> blocks;
  std::size_t bytes = 0;
  for (; slot <= last && blocks.size() < max_blocks; ++slot) {
    BlockPtr block = At(slot);
    bytes += block->encoded.size();
    if (!blocks.empty() && bytes > max_bytes) {
      break;
    }
    blocks.push_back(std::move(block));
  }
  return blocks;
}

Slot Log::VoteSince(NodeId voter) const {
  const auto found = vote_since_.find(voter);
  return found == vote_since_.end() ? decided_at_start_ : found->second;
}

void Log::Append(BlockPtr block) {
  CAIRN_CHECK(block->slot() == tip() + 1 && block->header.parent == tip_hash(),
              "R4: a block is accepted only on top of its parent");
  NoteMembers(*block);
  blocks_.push_back(std::move(block));
}

void Log::CutTo(Slot slot) {
  CAIRN_CHECK(slot >= decided_, "R5: a decided block never changes");
  while (tip() > slot) {
    changes_ += undecided_.erase(tip());
    blocks_.pop_back();
  }
}

bool Log::Decide(Slot slot) {
  CAIRN_CHECK(slot <= tip(), "what is decided is in the log");
  if (slot <= decided_) {
    return false;
  }
  for (; decided_ < slot; ++decided_) {
    decided_bytes_ += At(decided_ + 1)->encoded.size();
  }
  const std::uint64_t before = changes_;
  while (!undecided_.empty() && undecided_.begin()->first <= decided_) {
    for (const Member& member : undecided_.begin()->second.entries) {
      if (member.is_voter() && !members_.IsVoter(member.id, member.incarnation)) {
        vote_since_[member.id] = undecided_.begin()->first;
      }
    }
    members_ = std::move(undecided_.begin()->second);
    undecided_.erase(undecided_.begin());
    ++changes_;
  }
  return changes_ != before;
}

void Log::Trim(Slot keep, std::size_t max_blocks, std::size_t max_bytes) {
  while (first() < keep && first() < decided_ &&
         (decided_ - first() >= max_blocks || decided_bytes_ > max_bytes)) {
    blocks_.pop_front();
    decided_bytes_ -= blocks_.front()->encoded.size();
  }
}

const Members& Log::MembersAt(Slot slot) const {
  const auto later = undecided_.upper_bound(slot);
  return later == undecided_.begin() ? members_ : std::prev(later)->second;
}

bool Log::AllowsTablesIn(std::span<const BlockPtr> blocks) const {
  if (std::ranges::none_of(blocks, [](const BlockPtr& block) { return ChangesMembers(*block); })) {
    return true;
  }
  const Slot before = blocks.front()->slot() - 1;
  if (before > decided_ && !Has(before, blocks.front()->header.parent)) {
    return true;
  }
  Members table = MembersAt(before);
  for (const BlockPtr& block : blocks) {
    for (std::size_t place = 0; block->slot() > decided_ && place < block->requests.size();
         ++place) {
      const Request& request = block->requests[place];
      if (ChangesMembers(request) && !ApplyToMembers(*block, place, &table).ok() &&
          request.op == Op::kMembers) {
        return false;
      }
    }
  }
  return true;
}

void Log::NoteMembers(const Block& undecided) {
  if (ChangesMembers(undecided)) {
    undecided_.emplace(undecided.slot(), MembersAfter(MembersAt(undecided.slot()), undecided));
    ++changes_;
  }
}

}  // namespace cairn::paxos
