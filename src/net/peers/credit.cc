#include "net/peers/credit.h"

#include <utility>

namespace cairn::net {
namespace {

// An echo is requested after this many bytes, or after this interval if there are fewer.
constexpr std::uint64_t kAskAfterBytes = std::uint64_t{256} * 1024;
constexpr Micros kAskAfter = kSecond;
// An echo may take this long, plus the time that the preceding bytes need on the slowest link.
constexpr Micros kEchoPatience = 4 * kSecond;
constexpr std::size_t kSlowestBytesASecond = std::size_t{2} * 1024;

}  // namespace

void Credit::Sent(std::size_t bytes, bool is_tracked) {
  sent_ += bytes + kFrameCost;
  tracked_ = is_tracked ? sent_ : tracked_;
  unasked_bytes_ += bytes;
}

std::optional<std::uint64_t> Credit::Ask(Micros now) {
  const bool by_time = sent_ > asked_ && asks_.empty() && now - asked_at_ >= kAskAfter;
  if (sent_ - asked_ < kAskAfterBytes && !by_time && tracked_ <= asked_) {
    return std::nullopt;
  }
  if (asks_.empty()) {
    waits_since_ = now;
  }
  const Micros transfer = std::exchange(unasked_bytes_, 0) * kSecond / kSlowestBytesASecond;
  asks_.push_back({sent_, kEchoPatience + transfer});
  asked_at_ = now;
  return asked_ = sent_;
}

void Credit::Hear(std::uint64_t offset, Micros now) {
  waits_since_ = now;
  while (!asks_.empty() && asks_.front().offset <= offset) {
    echoed_ = asks_.front().offset;
    asks_.pop_front();
  }
}

bool Credit::IsLost(Micros now) const {
  return !asks_.empty() && now - waits_since_ > asks_.front().patience;
}

}  // namespace cairn::net
