#include "api/ops/watch.h"

#include <algorithm>
#include <iterator>

#include "api/ops/scan_query.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

std::vector<api::Entry> MoveOut(std::vector<api::Entry>* source, std::size_t first,
                                std::size_t end) {
  return {std::make_move_iterator(source->begin() + static_cast<std::ptrdiff_t>(first)),
          std::make_move_iterator(source->begin() + static_cast<std::ptrdiff_t>(end))};
}

}  // namespace

Watch::Watch(WatchQuery query, const Timeouts& timeouts)
    : CompositeOp(timeouts),
      query_(std::move(query)),
      position_(query_.after.value_or(WatchPosition{})) {}

void Watch::Restart(WatchPosition position) {
  Reset();
  query_.after = position_ = position;
  phase_ = Phase::kIdle;
  part_ = {};
}

void Watch::RequestProgress() {
  if (phase_ == Phase::kReadingChanges && !call_->ended() && !progress_requested_) {
    Await(nullptr);
    phase_ = Phase::kIdle;
  }
  progress_requested_ = true;
}

bool Watch::HandlesFailure(const Status& failure) const {
  return failure.code() == Code::kCompacted;
}

void Watch::Advance() {
  previous_.clear();
  if (phase_ == Phase::kIdle) {
    return query_.after
               ? RequestChanges()
               : StartCall(Phase::kReadingRevision, RevisionCall(query_.from, query_.stale));
  }
  if (phase_ == Phase::kDelivering) {
    return Deliver();
  }
  if (phase_ == Phase::kReadingPrevious && call_->status().code() == Code::kCompacted) {
    return RequestChanges();  // The first readable revision differs for watches, so ask again.
  }
  if (!call_->status().ok()) {
    compacted_ = std::get<api::Answer>(call_->reply()).revision;
    return End(call_->status());
  }
  api::RangePart& part = call_->part();
  if (phase_ == Phase::kReadingPrevious) {
    api::Entry& previous = part_.previous[ready_count_++];
    previous = part.entries.empty() ? api::Entry{} : std::move(part.entries[0]);
    previous_bytes_ += EntryBytes(previous);
    return Deliver();
  }
  compacted_ = part.compacted;
  query_.is_continuation = true;
  if (phase_ == Phase::kReadingChanges) {
    return OnChanges();
  }
  query_.after = position_ = {.revision = part.revision};
  phase_ = Phase::kIdle;
  progress_requested_ = false;
  Emit({});
}

void Watch::StartCall(Phase phase, api::RangeCall call) {
  phase_ = phase;
  Await(&call_.emplace(std::move(call), timeouts()));
}

void Watch::RequestChanges() {
  StartCall(Phase::kReadingChanges, {.from = query_.from,
                                     .to = query_.to,
                                     .keys_only = query_.keys_only,
                                     .stale = query_.stale,
                                     .view = api::View::kChanges,
                                     .revision = position_.revision,
                                     .change_offset = position_.change_offset,
                                     .wait_ms = progress_requested_ ? 0 : query_.wait_ms,
                                     .is_continuation = query_.is_continuation,
                                     .with_previous = query_.previous});
}

void Watch::OnChanges() {
  part_ = std::move(call_->part());
  // If the node has passed a partly output revision and has no change of it, a restore lost it.
  const Revision next = part_.entries.empty() ? part_.revision + 1 : part_.entries[0].revision;
  if (position_.skip != 0 && next > position_.revision + 1) {
    compacted_ = std::max(compacted_, next);
    return End({Code::kCompacted, "the cluster was restored, and has lost revision " +
                                      std::to_string(position_.revision + 1) +
                                      ": read the keys again"});
  }
  query_.after = position_;
  ready_count_ = emitted_count_ = std::min<std::size_t>(position_.skip, part_.entries.size());
  previous_bytes_ = 0;
  if (query_.previous && !part_.entries.empty()) {
    part_.previous.resize(part_.entries.size());
  }
  Deliver();
}

void Watch::Deliver() {
  const std::vector<api::Entry>& changes = part_.entries;
  for (; ready_count_ < changes.size() && previous_bytes_ < kMaxRangeBytes; ++ready_count_) {
    const api::Entry& change = changes[ready_count_];
    if (query_.previous && IsOwnPut(change, part_.previous[ready_count_])) {
      return StartCall(Phase::kReadingPrevious, {.from = change.key,
                                                 .to = api::KeyAfter(change.key),
                                                 .keys_only = query_.keys_only,
                                                 .stale = query_.stale,
                                                 .view = api::View::kAt,
                                                 .revision = change.revision - 1,
                                                 .is_continuation = true});
    }
  }
  const std::size_t end = ready_count_;
  const WatchPosition& part_start = *query_.after;
  if (end == changes.size()) {
    position_ = {
        part_.revision, part_.change_offset,
        part_start.skip - static_cast<std::uint32_t>(std::min<std::size_t>(part_start.skip, end))};
    phase_ = Phase::kIdle;
  } else {
    // The node's offset of this change is unknown, since it also counts changes outside the range.
    const Revision next = changes[end].revision;
    const auto first = std::ranges::lower_bound(changes, next, {}, &api::Entry::revision);
    position_ = {
        next - 1, next - 1 == part_start.revision ? part_start.change_offset : 0,
        static_cast<std::uint32_t>(end - static_cast<std::size_t>(first - changes.begin()))};
    phase_ = Phase::kDelivering;
  }
  if (query_.previous) {
    previous_ = MoveOut(&part_.previous, emitted_count_, end);
  }
  Emit(MoveOut(&part_.entries, emitted_count_, end));
  emitted_count_ = end;
  previous_bytes_ = 0;
  progress_requested_ = false;
}

}  // namespace cairn::ops
