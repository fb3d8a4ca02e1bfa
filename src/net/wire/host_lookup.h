#pragma once
// Resolves a host name on a background thread, because a name server may take seconds to answer.
// The name is resolved again from time to time, because its address may change.

#include <chrono>
#include <memory>
#include <string>

#include "base/common/status.h"

namespace cairn::net {

class HostLookup {
 public:
  explicit HostLookup(std::string host);

  /// Returns the latest address, or the last error if no lookup has succeeded (kUnavailable during
  /// the first). Starts a new lookup if the last is over 1 s old, and waits up to `timeout` for it.
  [[nodiscard]] Result<std::string> Address(std::chrono::milliseconds timeout = {});
  /// Returns whether the first lookup is in progress.
  [[nodiscard]] bool IsPending() const;

 private:
  struct SharedState;

  /// Starts the lookup thread. Returns false if no thread can be created.
  [[nodiscard]] bool Start() const;

  std::string host_;
  bool is_address_;
  std::shared_ptr<SharedState> shared_;  // shared with the lookup thread
  std::chrono::steady_clock::time_point last_lookup_;
};

}  // namespace cairn::net
