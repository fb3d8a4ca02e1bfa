#pragma once
// Answers to writes that wait until this node has applied them (InboundCall::awaits_apply). A
// follower has the leader's answer before it knows that the block is decided.

#include <map>

#include "api/answer.h"
#include "core/engine/clients.h"

namespace cairn::engine {

class HeldWrites {
 public:
  /// The longest time for which an answer is held.
  static constexpr Micros kMostHeld = 2 * kSecond;

  /// Does not own `clients`.
  explicit HeldWrites(Clients* clients) : clients_(clients) {}

  void Hold(const ReturnAddress& to, api::Answer answer, Micros now);
  /// Sends the answers of the slots up to `applied`, and those that have waited too long.
  void Release(Slot applied, Micros now);
  [[nodiscard]] bool empty() const { return held_.empty(); }

 private:
  struct Held {
    ReturnAddress to;
    api::Answer answer;
    Micros until = 0;
  };

  Clients* clients_;
  std::multimap<Slot, Held> held_;  // The doors bound the number of open calls.
};

}  // namespace cairn::engine
