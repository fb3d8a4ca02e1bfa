#include "api/ops/reverse_scan.h"

#include <algorithm>
#include <numeric>

namespace cairn::ops {
namespace {

std::size_t TotalEntryBytes(const std::vector<api::Entry>& entries) {
  return std::transform_reduce(entries.begin(), entries.end(), std::size_t{0}, std::plus(),
                               EntryBytes);
}

}  // namespace

void ReverseScan::Advance() {
  if (phase_ == Phase::kNew) {
    phase_ = Phase::kCounting;
    to_ = query().to;
    return Await(
        &forward_.emplace(Subquery(query().from, to_, {.count_only = true}), timeouts(), &starts_));
  }
  if (phase_ == Phase::kCounting) {
    PinRevision(forward_->summary().revision, forward_->summary().slot);
    mutable_summary().count = forward_->summary().count;
    phase_ = shape().limit != 0 && !shape().keys_only ? Phase::kFindingKeys : Phase::kReading;
    return NextSegment();
  }
  if (!forward_->entries().empty()) {
    return BufferPart(std::exchange(forward_->entries(), {}));
  }
  if (!parts_.empty()) {
    return EmitPart();
  }
  to_ = std::move(starts_.back());
  starts_.pop_back();
  NextSegment();
}

void ReverseScan::BufferPart(std::vector<api::Entry> part) {
  buffered_bytes_ += TotalEntryBytes(part);
  parts_.push_back(std::move(part));
  // A count at a past revision ignores value sizes. Parts that don't fit become their own segment.
  while (buffered_bytes_ > query().max_buffer_bytes && parts_.size() > 1) {
    buffered_bytes_ -= TotalEntryBytes(parts_.front());
    parts_.pop_front();
    starts_.push_back(parts_.front().front().key);
  }
}

void ReverseScan::EmitPart() {
  std::vector<api::Entry> part = std::move(parts_.back());
  parts_.pop_back();
  std::ranges::reverse(part);
  if (const std::uint64_t remaining = shape().limit - summary().returned;
      shape().limit != 0 && part.size() > remaining) {
    RecordOmitted(part[remaining].key);
    part.resize(remaining);
  }
  mutable_summary().returned += part.size();
  if (part.empty()) {
    return;
  }
  if (phase_ == Phase::kFindingKeys) {
    needed_starts_.push_back(std::move(part.back().key));
  } else {
    Emit(std::move(part));
  }
}

void ReverseScan::NextSegment() {
  const bool needs_lookahead = (shape().wants_count || shape().wants_next) && !summary().more;
  if (starts_.empty() || (IsAtLimit() && !needs_lookahead)) {
    if (phase_ != Phase::kFindingKeys || needed_starts_.empty()) {
      return End({});
    }
    phase_ = Phase::kReading;
    starts_.assign(needed_starts_.rbegin(), needed_starts_.rend());
    to_ = query().to;
    mutable_summary().returned = 0;
  }
  buffered_bytes_ = 0;
  const ScanShape read_shape{.keys_only = shape().keys_only || phase_ == Phase::kFindingKeys,
                             .filter = shape().filter};
  Await(&forward_.emplace(Subquery(starts_.back(), to_, read_shape), timeouts()));
}

}  // namespace cairn::ops
