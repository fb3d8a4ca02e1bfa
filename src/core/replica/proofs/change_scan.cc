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

Revision FirstRetainedRevision(const kv::StateMachine& machine, const kv::Base& base) {
  return std::max(machine.retention().agreed.revision, base.slot == 0 ? 0 : base.revision) + 1;
}

ChangeScan::ChangeScan(chain::Question question, std::size_t max_bytes)
    : question_(std::move(question)), bytes_left_(max_bytes), position_{question_.begin.revision} {}

Status ChangeScan::CheckSpan(const kv::StateMachine& machine, const kv::Base& base) const {
  const Revision last = question_.revision;
  const Revision first_retained = FirstRetainedRevision(machine, base);
  if (std::min(position_.revision, last + 1) < first_retained) {
    return {Code::kCompacted, "the changes before revision " + std::to_string(first_retained) +
                                  " are pruned, or precede an import: begin at that revision"};
  }
  if (const kv::Skip* const skip = machine.skips().FindCovering(last)) {
    return {Code::kCompacted, "a restore skipped from revision " + std::to_string(skip->from) +
                                  " to " + std::to_string(skip->to) + ": end at one of these"};
  }
  return question_.begin.revision <= last + 1
             ? Status::Ok()
             : Status::Usage("the span begins after its last revision, " + std::to_string(last));
}

Status ChangeScan::Step(const kv::StateMachine& machine, const kv::Base& base,
                        const BlockReader& read, const Visitor& visit) {
  // The node may prune between two steps.
  CAIRN_RETURN_IF_ERROR(CheckSpan(machine, base));
  if (changes_ == nullptr) {
    return OpenBlock(machine, base.slot, read);
  }
  const bool has_chunk = next_chunk_ < changes_->chunks().size();
  const std::size_t end =
      has_chunk ? changes_->chunks()[next_chunk_].change_index : changes_->inline_changes().size();
  while (next_change_ < end) {
    if (MaybeVisit(changes_->inline_changes()[next_change_++], visit)) {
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

Status ChangeScan::OpenBlock(const kv::StateMachine& machine, Slot base, const BlockReader& read) {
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
  next_change_ = next_chunk_ = 0;
  bytes_left_ -=
      std::min(bytes_left_, kBlockOverheadBytes + block_->encoded.size() + effects.size());
  return changes_->before() < revision && revision <= changes_->revision()
             ? Status::Ok()
             : Status::Unavailable("it has no block with revision " + std::to_string(revision));
}

void ChangeScan::ReadChunk(const kv::StateMachine& machine, const Visitor& visit) {
  const std::size_t chunk_index = next_chunk_++;
  const kv::ChunkSpan& span = changes_->chunks()[chunk_index];
  if (!IsInSpan(span.revision) || !span.Overlaps(question_.from, question_.to)) {
    return;
  }
  // A later part of a long delete only counts the keys of the earlier parts.
  if (question_.Covers(span.first_key) && question_.Covers(span.last_key) &&
      chain::SpanPosition{span.revision, position_.offset + span.key_count} <= question_.begin) {
    position_.offset += span.key_count;
    return;
  }
  const auto chunk = machine.PieceOf(block_->slot(), chunk_index);
  for (const kv::EffectsChunk::DeletedKey& deleted : chunk->deleted_keys()) {
    MaybeVisit(span.MakeDelete(deleted.key), visit);
  }
}

bool ChangeScan::MaybeVisit(const kv::Change& change, const Visitor& visit) {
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
