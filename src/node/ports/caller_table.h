#pragma once
// Maps the tokens and certificate names of HTTP clients to their permissions. Thread-safe.

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "node/ports/client_port.h"

namespace cairn::ports {

/// An authenticated client. Null has full access if the cluster has no keys, and otherwise none.
using CallerPtr = std::shared_ptr<const api::Caller>;

/// Returns the caller for the calls that the port makes for itself. It may read everything.
[[nodiscard]] const CallerPtr& InternalCaller();

class CallerTable {
 public:
  // These three functions return null for an unknown client.
  [[nodiscard]] CallerPtr ForToken(const std::string& token) const;
  [[nodiscard]] CallerPtr ForLogin(const std::string& token) const;
  [[nodiscard]] CallerPtr ForName(const std::string& name) const;
  [[nodiscard]] bool IsAllowed(const CallerPtr& caller, const api::CallBody& call) const;
  /// Returns the number of calls of Set.
  [[nodiscard]] std::uint64_t version() const;

  void Set(const Callers& callers);
  /// Returns the client that the caller's token or certificate maps to now. Takes no lock, so only
  /// the thread that calls Set may call it.
  [[nodiscard]] const CallerPtr& Current(const CallerPtr& caller) const;

 private:
  mutable std::mutex mutex_;
  std::uint64_t version_ = 0;
  std::map<Hash, CallerPtr> callers_by_token_;             // By token hash.
  std::map<std::string, CallerPtr> callers_by_name_;       // For certificates; without tokens.
  std::map<std::string, Hash, std::less<>> token_hashes_;  // By client name.
};

}  // namespace cairn::ports
