#pragma once
// Implements Clients, or an interface derived from it, with a queue of deferred calls. A test adds Reply.

#include <deque>
#include <utility>

#include "core/engine/clients.h"

namespace cairn::engine {

template <typename Interface = Clients>
class QueuedClients : public Interface {
 public:
  void Defer(InboundCall call) override { deferred_.push_back(std::move(call)); }
  /// Serves at least one call.
  void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override {
    for (bool more = true; more && CanServeDeferred(); more = !time_is_up()) {
      InboundCall call = std::move(deferred_.front());
      deferred_.pop_front();
      serve(call);
    }
  }
  [[nodiscard]] bool CanServeDeferred() const override { return !deferred_.empty(); }

  [[nodiscard]] bool CanReply(const ReturnAddress& /*to*/) const override { return true; }
  void ReserveReply(ReturnAddress* /*to*/, std::size_t /*bytes*/) override {}

 protected:
  std::deque<InboundCall> deferred_;
};

}  // namespace cairn::engine
