#include "api/ops/watch.h"

#include <algorithm>
#include <iterator>

#include "api/ops/query.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

std::vector<api::Entry> MoveOut(std::vector<api::Entry>* all, std::size_t first, std::size_t end) {
  return {std::make_move_iterator(all->begin() + static_cast<std::ptrdiff_t>(first)),
          std::make_move_iterator(all->begin() + static_cast<std::ptrdiff_t>(end))};
}

}  // namespace

Watch::Watch(WatchQuery query, const Terms& terms)
    : Compound(terms), query_(std::move(query)), position_(query_.after.value_or(Position{})) {}

void Watch::Restart(Position position) {
  Reset();
  query_.after = position_ = position;
  phase_ = Phase::kIdle;
  part_ = {};
}

void Watch::Hurry() {
  if (phase_ == Phase::kChanges && !call_->ended() && !hurries_) {
    Await(nullptr);
    phase_ = Phase::kIdle;
  }
  hurries_ = true;
}

bool Watch::Survives(const Status& failure) const { return failure.code() == Code::kCompacted; }

void Watch::Advance() {
  previous_.clear();
  if (phase_ == Phase::kIdle) {
    return query_.after ? AskChanges() : Ask(Phase::kNow, RevisionCall(query_.from, query_.stale));
  }
  if (phase_ == Phase::kPart) {
    return Deliver();
  }
  if (phase_ == Phase::kPrevious && call_->status().code() == Code::kCompacted) {
    return AskChanges();  // The first readable revision differs for watches, so ask again.
  }
  if (!call_->status().ok()) {
    compacted_ = std::get<api::Answer>(call_->reply()).revision;
    return End(call_->status());
  }
  api::RangePart& part = call_->part();
  if (phase_ == Phase::kPrevious) {
    api::Entry& previous = part_.previous[ready_++];
    previous = part.entries.empty() ? api::Entry{} : std::move(part.entries[0]);
    bytes_ += BytesOf(previous);
    return Deliver();
  }
  compacted_ = part.compacted;
  query_.goes_on = true;
  if (phase_ == Phase::kChanges) {
    return TakeChanges();
  }
  query_.after = position_ = {.revision = part.revision};
  phase_ = Phase::kIdle;
  hurries_ = false;
  Emit({});
}

void Watch::Ask(Phase phase, api::RangeCall call) {
  phase_ = phase;
  Await(&call_.emplace(std::move(call), terms()));
}

void Watch::AskChanges() {
  Ask(Phase::kChanges, {.from = query_.from,
                        .to = query_.to,
                        .keys_only = query_.keys_only,
                        .stale = query_.stale,
                        .view = api::View::kChanges,
                        .revision = position_.revision,
                        .place = position_.place,
                        .wait_ms = hurries_ ? 0 : query_.wait_ms,
                        .goes_on = query_.goes_on,
                        .with_previous = query_.previous});
}

void Watch::TakeChanges() {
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
  ready_ = done_ = std::min<std::size_t>(position_.skip, part_.entries.size());
  bytes_ = 0;
  if (query_.previous && !part_.entries.empty()) {
    part_.previous.resize(part_.entries.size());
  }
  Deliver();
}

void Watch::Deliver() {
  const std::vector<api::Entry>& changes = part_.entries;
  for (; ready_ < changes.size() && bytes_ < kMaxRangeBytes; ++ready_) {
    const api::Entry& change = changes[ready_];
    // If a transaction deletes its own put, the node reports that put as the previous version,
    // although no revision ever had it. Read the real one.
    if (query_.previous && change.version != 1 &&
        part_.previous[ready_].revision == change.revision) {
      return Ask(Phase::kPrevious, {.from = change.key,
                                    .to = api::KeyAfter(change.key),
                                    .keys_only = query_.keys_only,
                                    .stale = query_.stale,
                                    .view = api::View::kAt,
                                    .revision = change.revision - 1,
                                    .goes_on = true});
    }
  }
  const std::size_t end = ready_;
  const Position& start = *query_.after;
  if (end == changes.size()) {
    position_ = {part_.revision, part_.place,
                 start.skip - static_cast<std::uint32_t>(std::min<std::size_t>(start.skip, end))};
    phase_ = Phase::kIdle;
  } else {
    // The node's offset of this change is unknown, since it also counts changes outside the range.
    const Revision next = changes[end].revision;
    const auto first = std::ranges::lower_bound(changes, next, {}, &api::Entry::revision);
    position_ = {
        next - 1, next - 1 == start.revision ? start.place : 0,
        static_cast<std::uint32_t>(end - static_cast<std::size_t>(first - changes.begin()))};
    phase_ = Phase::kPart;
  }
  if (query_.previous) {
    previous_ = MoveOut(&part_.previous, done_, end);
  }
  Emit(MoveOut(&part_.entries, done_, end));
  done_ = end;
  bytes_ = 0;
  hurries_ = false;
}

}  // namespace cairn::ops
