#pragma once
// Computes the digest of a running node's whole state (core/kv/digests.h) on a thread, at the rate
// of the scrub's first pass. It writes nothing, so it does not change what a restart replays.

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
  explicit StateHasher(State* state) : state_(state), frozen_(state->Capture()) {}
  /// Stops the thread, and waits for it.
  ~StateHasher() { stop_.set_value(); }
  StateHasher(const StateHasher&) = delete;
  StateHasher& operator=(const StateHasher&) = delete;

  /// Advances the work without blocking; call it on the thread that uses the state. Returns nothing
  /// until the work ends, then the digest or an error (kIntegrity if the state is damaged).
  [[nodiscard]] std::optional<Result<std::uint64_t>> Poll();
  /// Returns true until the active overlay is copied or frozen, so that Poll is called often.
  [[nodiscard]] bool is_copying() const { return !worker_.started(); }
  /// Returns the bytes hashed so far.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  void Run();

  State* const state_;
  std::unique_ptr<FrozenState> frozen_;  // Owned by the thread once it runs.
  std::optional<Result<std::uint64_t>> digest_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::promise<void> stop_;
  std::future<void> stopped_ = stop_.get_future();
  system::Worker worker_;  // Declared last: it uses the other members.
};

}  // namespace cairn::storage
