#include "storage/state/state_hasher.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/common/limits.h"
#include "base/system/clock.h"
#include "core/kv/digests.h"

namespace cairn::storage {
namespace {

/// The thread pauses after this many bytes: a millisecond or two of work on small rows.
constexpr std::size_t kHashedBytesPerPause = std::size_t{128} << 10;

}  // namespace

std::optional<Result<std::uint64_t>> StateHasher::Poll() {
  if (worker_.started()) {
    return worker_.IsBusy() ? std::nullopt : digest_;
  }
  // A full overlay may hold a large delete. It is frozen soon anyway, and then needs no copy.
  if (frozen_->is_full()) {
    (void)state_->WriteUpTo(frozen_->generation());
  }
  if (frozen_->is_full() ? state_->generation() >= frozen_->generation() : frozen_->CopyStep()) {
    if (!worker_.Start()) {
      return Status::Other("the system refuses another thread.");
    }
    worker_.Post([this] { Run(); });
  }
  return std::nullopt;
}

void StateHasher::Run() {
  std::size_t unpaced = 0;
  Micros began = system::ThreadCpuTime();
  const std::optional<std::uint64_t> digest = kv::DigestState(*frozen_, [&](std::size_t bytes) {
    if (unpaced += bytes; unpaced < kHashedBytesPerPause) {
      return true;
    }
    bytes_ += unpaced;
    const Micros took = system::ThreadCpuTime() - began;
    began += took;
    const std::chrono::duration<double> delay(
        std::max(static_cast<double>(std::exchange(unpaced, 0)) / kScrubFirstBytesASecond,
                 static_cast<double>(3 * took) / kSecond));
    return stopped_.wait_for(delay) == std::future_status::timeout;
  });
  if (!frozen_->status().ok()) {
    digest_ = frozen_->status();
  } else if (digest) {
    digest_ = *digest;
  }
  frozen_.reset();
}

}  // namespace cairn::storage
