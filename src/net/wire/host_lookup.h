#pragma once
// Chooses the IP address at which to dial a host, for every caller that opens connections. A
// background thread resolves the name, because a name server may take seconds to answer. If the
// name has several addresses, the thread connects to all of them at once to learn which ones
// listen. Both steps are repeated, because addresses change. All methods are thread-safe.

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "base/common/status.h"

namespace cairn::net {

class HostLookup {
 public:
  HostLookup(std::string host, std::uint16_t port);
  /// Returns a lookup for a port of the same host, which starts with the known addresses.
  [[nodiscard]] HostLookup AtPort(std::uint16_t port) const;

  /// Returns the first address that listens, or else the previous choice. Returns the last error if
  /// no lookup has succeeded (kUnavailable during the first). Starts a new lookup if the last is
  /// over 1 s old, and waits up to `timeout` for it. If the caller passes the address at which it
  /// is `connected`, that address is returned for as long as the host has it.
  [[nodiscard]] Result<std::string> Address(std::chrono::milliseconds timeout = {},
                                            const std::string& connected = "");
  /// Prefers the other listening addresses, because a connection to this one has failed.
  void Avoid(const std::string& address);
  /// Returns whether the first lookup is in progress.
  [[nodiscard]] bool IsPending() const;
  [[nodiscard]] bool is_name() const { return is_name_; }
  /// Returns "192.0.2.1:5001", or for a name "db1:5001 (192.0.2.1, fd77::1)".
  [[nodiscard]] std::string Describe() const;

 private:
  struct SharedState;

  /// Starts the lookup thread. Returns false if no thread can be created.
  [[nodiscard]] bool Start(bool probes) const;

  std::string host_;
  std::uint16_t port_;
  bool is_name_;
  std::shared_ptr<SharedState> shared_;  // shared with the lookup thread
  std::chrono::steady_clock::time_point last_lookup_;
};

}  // namespace cairn::net
