#include "core/replica/proofs/change_scan.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"

namespace cairn::replica {
namespace {

/// Finding and opening a block takes about as long as reading this many bytes.
constexpr std::size_t kBlockOverheadBytes = 2048;

/// Returns the slot of the block that created the revision. It is at least `low`, and usually near.
Slot FindSlotOfRevision(const kv::StateMachine& machine, Revision revision, Slot low) {
  const auto begins_before = [&](Slot slot) {
    return slot <= machine.applied() && Reader(machine.EffectsOf(slot)).Varint() < revision;
  };
  Slot step = 1;
  for (; begins_before(low + step); step *= 2) {
    low += step;
  }
  for (step /= 2; step > 0; step /= 2) {
    low += begins_before(low + step) ? step : 0;
  }
  return low;
}

}  // namespace

Revision FirstKeptRevision(const kv::StateMachine& machine, const kv::Base& base) {
  return std::max(machine.retention().agreed.revision, base.slot == 0 ? 0 : base.revision) + 1;
}

ChangeScan::ChangeScan(chain::Question question, std::size_t max_bytes)
    : question_(std::move(question)), bytes_left_(max_bytes), position_{question_.begin.revision} {}

Status ChangeScan::CheckSpan(const kv::StateMachine& machine, const kv::Base& base) const {
  const Revision last = question_.revision;
  const Revision kept = FirstKeptRevision(machine, base);
  if (std::min(position_.revision, last + 1) < kept) {
    return {Code::kCompacted, "the changes before revision " + std::to_string(kept) +
                                  " are pruned, or precede an import: begin at that revision"};
  }
  if (const kv::Skip* const skip = machine.skips().Over(last)) {
    return {Code::kCompacted, "a restore skipped from revision " + std::to_string(skip->from) +
                                  " to " + std::to_string(skip->to) + ": end at one of these"};
  }
  return question_.begin.revision <= last + 1
             ? Status::Ok()
             : Status::Usage("the span begins after its last revision, " + std::to_string(last));
}

Status ChangeScan::Step(const kv::StateMachine& machine, const kv::Base& base,
                        const ReadBlock& read, const Visit& visit) {
  // The node may prune between two steps.
  CAIRN_RETURN_IF_ERROR(CheckSpan(machine, base));
  if (changes_ == nullptr) {
    return OpenBlock(machine, base.slot, read);
  }
  const bool has_chunk = chunk_ < changes_->pieces().size();
  const std::size_t end = has_chunk ? changes_->pieces()[chunk_].at : changes_->all().size();
  while (change_ < end) {
    if (Offer(changes_->all()[change_++], visit)) {
      return Status::Ok();
    }
  }
  if (has_chunk) {
    ReadChunk(machine, visit);
  } else {
    position_ = {changes_->revision() + 1};
    changes_.reset();
  }
  return Status::Ok();
}

Status ChangeScan::OpenBlock(const kv::StateMachine& machine, Slot base, const ReadBlock& read) {
  // No request created revision 1, or a revision that the store skipped over or to.
  Revision& revision = position_.revision;
  revision = std::max<Revision>(revision, 2);
  for (const kv::Skip& skip : machine.skips().all()) {
    revision = skip.from < revision && revision <= skip.to ? skip.to + 1 : revision;
  }
  is_done_ = revision > question_.revision || bytes_left_ == 0;
  if (is_done_) {
    return Status::Ok();
  }
  const Slot low = std::max(base, block_ == nullptr ? 0 : block_->slot()) + 1;
  const Result<BlockPtr> block = read(FindSlotOfRevision(machine, revision, low));
  if (!block.ok()) {
    return Status::Unavailable(block.status().message());
  }
  block_ = block.value();
  const std::string effects = machine.EffectsOf(block_->slot());
  changes_ = std::make_unique<const kv::Changes>(*block_, effects);
  change_ = chunk_ = 0;
  bytes_left_ -=
      std::min(bytes_left_, kBlockOverheadBytes + block_->encoded.size() + effects.size());
  return changes_->before() < revision && revision <= changes_->revision()
             ? Status::Ok()
             : Status::Unavailable("it has no block with revision " + std::to_string(revision));
}

void ChangeScan::ReadChunk(const kv::StateMachine& machine, const Visit& visit) {
  const std::size_t number = chunk_++;
  const kv::PieceSpan& span = changes_->pieces()[number];
  if (!IsInSpan(span.revision) || !span.Meets(question_.from, question_.to)) {
    return;
  }
  // A later part of a long delete only counts the keys of the earlier parts.
  if (question_.Covers(span.first) && question_.Covers(span.last) &&
      chain::SpanPosition{span.revision, position_.offset + span.keys} <= question_.begin) {
    position_.offset += span.keys;
    return;
  }
  const auto chunk = machine.PieceOf(block_->slot(), number);
  for (const kv::Piece::Deleted& deleted : chunk->all()) {
    Offer(span.Of(deleted.key), visit);
  }
}

bool ChangeScan::Offer(const kv::Change& change, const Visit& visit) {
  if (is_done_ || !IsInSpan(change.revision) || !question_.Covers(change.key)) {
    return false;
  }
  position_ = std::max(position_, {change.revision});
  const bool is_wanted = position_ >= question_.begin;
  is_done_ = is_wanted && !visit(change, block_->header.time);
  position_.offset += is_done_ ? 0 : 1;
  return is_wanted;
}

}  // namespace cairn::replica
