#pragma once
// Finds the IP address of a host without blocking: a name server may take seconds to answer. A name is
// looked up again from time to time, because its address may change.

#include <chrono>
#include <memory>
#include <string>

#include "base/common/status.h"

namespace cairn::net {

class HostLookup {
 public:
  explicit HostLookup(std::string host);

  /// The address that was found last; while none was, why. Starts another attempt if the last one is old,
  /// and waits for its end for `patience` at most.
  [[nodiscard]] Result<std::string> Address(std::chrono::milliseconds patience = {});
  /// True until the first attempt has ended.
  [[nodiscard]] bool IsPending() const;

 private:
  struct Shared;

  /// False if that is not possible now.
  [[nodiscard]] bool Start() const;

  std::string host_;
  bool is_address_;
  std::shared_ptr<Shared> shared_;  // with the thread that looks it up
  std::chrono::steady_clock::time_point began_;
};

}  // namespace cairn::net
