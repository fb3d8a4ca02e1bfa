#pragma once
// A door without sockets, which only queues the postponed calls. A test adds Reply.

#include <deque>
#include <utility>

#include "node/door/door.h"

namespace cairn::engine {

class QueueDoor : public door::Door {
 public:
  void Owe(door::InboundCall call) override { owed_.push_back(std::move(call)); }
  /// Serves at least one call.
  void Pay(const std::function<std::size_t(door::InboundCall&)>& serve,
           const std::function<bool()>& time_is_up) override {
    for (bool more = true; more && OwesNow(); more = !time_is_up()) {
      door::InboundCall call = std::move(owed_.front());
      owed_.pop_front();
      serve(call);
    }
  }
  [[nodiscard]] bool OwesNow() const override { return !owed_.empty(); }

  std::optional<door::InboundCall> Next() override { return std::nullopt; }
  void SetCallers(door::Callers /*callers*/, bool /*plain_links*/) override {}
  void SetFormed(const Hash& /*block_1*/) override {}
  [[nodiscard]] bool HasRoom(const door::ReturnAddress& /*to*/) const override { return true; }
  void Await(door::ReturnAddress* /*to*/, std::size_t /*bytes*/) override {}
  [[nodiscard]] std::uint64_t dropped() const override { return 0; }
  [[nodiscard]] std::uint64_t unsent() const override { return 0; }
  [[nodiscard]] int descriptor() const override { return -1; }
  [[nodiscard]] bool MayReceive() override { return false; }
  void Look() override {}
  void Tend() override {}
  void StayAlive() override {}
  [[nodiscard]] net::Traffic traffic() const override { return {}; }

 protected:
  std::deque<door::InboundCall> owed_;
};

}  // namespace cairn::engine
