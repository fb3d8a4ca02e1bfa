#pragma once
// Authorizes new client calls (core/engine/authorize.h), and logs denials and admin commands.

#include <cstdint>
#include <functional>
#include <string>

#include "net/wire/warn_limiter.h"
#include "node/ports/client_port.h"

namespace cairn::node {

class AccessControl {
 public:
  /// `log` gets a line for each denial and each admin command, at a limited rate.
  explicit AccessControl(const std::function<void(const std::string&)>& log)
      : denial_log_(log), command_log_(log) {}

  Status Authorize(const access::CallerTable& callers, engine::InboundCall* call);
  /// Changes the answer to kDenied if a condition that Authorize added to an append has failed.
  /// Every answer to a write must pass through here.
  void TranslateAnswer(const engine::ReturnAddress& to, api::Answer* answer);
  [[nodiscard]] std::uint64_t denied() const { return denied_; }

 private:
  net::WarnLimiter denial_log_;
  net::WarnLimiter command_log_;  // Separate, so that denials can't suppress these lines.
  std::uint64_t denied_ = 0;
};

}  // namespace cairn::node
