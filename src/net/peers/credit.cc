#include "net/peers/credit.h"

#include <utility>

namespace cairn::net {
namespace {

// An echo is requested after this many bytes, or after this interval if there are fewer.
constexpr std::uint64_t kEchoIntervalBytes = std::uint64_t{256} * 1024;
constexpr Micros kEchoInterval = kSecond;
// An echo may take this long, plus the time that the preceding bytes need on the slowest link.
constexpr Micros kEchoTimeout = 4 * kSecond;
constexpr std::size_t kMinLinkBytesPerSecond = std::size_t{2} * 1024;

}  // namespace

void Credit::OnSent(std::size_t bytes, bool is_tracked) {
  sent_ += bytes + kFrameCost;
  tracked_ = is_tracked ? sent_ : tracked_;
  bytes_since_request_ += bytes;
}

std::optional<std::uint64_t> Credit::NextEchoRequest(Micros now) {
  const bool by_time =
      sent_ > requested_ && pending_.empty() && now - requested_at_ >= kEchoInterval;
  if (sent_ - requested_ < kEchoIntervalBytes && !by_time && tracked_ <= requested_) {
    return std::nullopt;
  }
  if (pending_.empty()) {
    waiting_since_ = now;
  }
  const Micros transfer = std::exchange(bytes_since_request_, 0) * kSecond / kMinLinkBytesPerSecond;
  pending_.push_back({sent_, kEchoTimeout + transfer});
  requested_at_ = now;
  return requested_ = sent_;
}

void Credit::OnEcho(std::uint64_t offset, Micros now) {
  waiting_since_ = now;
  while (!pending_.empty() && pending_.front().offset <= offset) {
    echoed_ = pending_.front().offset;
    pending_.pop_front();
  }
}

bool Credit::IsEchoOverdue(Micros now) const {
  return !pending_.empty() && now - waiting_since_ > pending_.front().timeout;
}

}  // namespace cairn::net
