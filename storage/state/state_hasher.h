#pragma once
// Computes the digest of a running node's whole state (core/kv/digests.h) on a thread, at the pace of the
// scrub's first pass. It writes nothing, so a restart replays the same blocks as without it.

#include <atomic>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>

#include "base/common/status.h"
#include "base/system/worker.h"
#include "storage/state/frozen_state.h"
#include "storage/state/state.h"

namespace cairn::storage {

class StateHasher {
 public:
  /// Captures the state, which must outlive this object. Requires: no block is half applied.
  explicit StateHasher(State* state) : frozen_(state->Capture()) {}
  /// Stops the thread, and waits for it.
  ~StateHasher() { stop_.set_value(); }
  StateHasher(const StateHasher&) = delete;
  StateHasher& operator=(const StateHasher&) = delete;

  /// Continues without waiting, on the thread that uses the state. Returns nothing until the work has ended.
  /// The error is kIntegrity if the state is damaged.
  [[nodiscard]] std::optional<Result<std::uint64_t>> Poll();
  /// Whether Poll still has work of its own, and so should be called often.
  [[nodiscard]] bool is_copying() const { return !worker_.started(); }
  /// The bytes that were hashed so far.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  void Run();

  std::unique_ptr<FrozenState> frozen_;  // Belongs to the thread once that runs.
  std::optional<Result<std::uint64_t>> digest_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::promise<void> stop_;
  std::future<void> stopped_ = stop_.get_future();
  system::Worker worker_;  // Declared last: it uses the other members.
};

}  // namespace cairn::storage
