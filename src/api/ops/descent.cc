#include "api/ops/descent.h"

#include <algorithm>
#include <numeric>

namespace cairn::ops {
namespace {

std::size_t BytesOfAll(const std::vector<api::Entry>& entries) {
  return std::transform_reduce(entries.begin(), entries.end(), std::size_t{0}, std::plus(),
                               BytesOf);
}

}  // namespace

void Descent::Advance() {
  if (phase_ == Phase::kNew) {
    phase_ = Phase::kCounting;
    to_ = query().to;
    return Await(
        &read_.emplace(Within(query().from, to_, {.count_only = true}), terms(), &starts_));
  }
  if (phase_ == Phase::kCounting) {
    Pin(read_->summary().revision, read_->summary().slot);
    found().count = read_->summary().count;
    phase_ = shape().limit != 0 && !shape().keys_only ? Phase::kFinding : Phase::kReading;
    return NextSegment();
  }
  if (!read_->entries().empty()) {
    return Keep(std::exchange(read_->entries(), {}));
  }
  if (!parts_.empty()) {
    return HandOut();
  }
  to_ = std::move(starts_.back());
  starts_.pop_back();
  NextSegment();
}

void Descent::Keep(std::vector<api::Entry> part) {
  bytes_ += BytesOfAll(part);
  parts_.push_back(std::move(part));
  // A count at a past revision ignores value sizes. Parts that don't fit become their own segment.
  while (bytes_ > query().memory && parts_.size() > 1) {
    bytes_ -= BytesOfAll(parts_.front());
    parts_.pop_front();
    starts_.push_back(parts_.front().front().key);
  }
}

void Descent::HandOut() {
  std::vector<api::Entry> part = std::move(parts_.back());
  parts_.pop_back();
  std::ranges::reverse(part);
  if (const std::uint64_t room = shape().limit - summary().returned;
      shape().limit != 0 && part.size() > room) {
    LeaveOut(part[room].key);
    part.resize(room);
  }
  found().returned += part.size();
  if (part.empty()) {
    return;
  }
  if (phase_ == Phase::kFinding) {
    wanted_.push_back(std::move(part.back().key));
  } else {
    Emit(std::move(part));
  }
}

void Descent::NextSegment() {
  const bool looks_on = (shape().counts || shape().finds_next) && !summary().more;
  if (starts_.empty() || (IsFull() && !looks_on)) {
    if (phase_ != Phase::kFinding || wanted_.empty()) {
      return End({});
    }
    phase_ = Phase::kReading;
    starts_.assign(wanted_.rbegin(), wanted_.rend());
    to_ = query().to;
    found().returned = 0;
  }
  bytes_ = 0;
  const Shape how{.keys_only = shape().keys_only || phase_ == Phase::kFinding,
                  .filter = shape().filter};
  Await(&read_.emplace(Within(starts_.back(), to_, how), terms()));
}

}  // namespace cairn::ops
