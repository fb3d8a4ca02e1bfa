#include "core/engine/held_writes.h"

#include <utility>

namespace cairn::engine {

void HeldWrites::Hold(const ReturnAddress& to, api::Answer answer, Micros now) {
  const Slot slot = answer.slot;
  held_.emplace(slot, Held{to, std::move(answer), now + kMostHeld});
}

void HeldWrites::Release(Slot applied, Micros now) {
  std::erase_if(held_, [&](const auto& one) {
    const bool is_due = one.first <= applied || now >= one.second.until;
    if (is_due) {
      clients_->Reply(one.second.to, one.second.answer);
    }
    return is_due;
  });
}

}  // namespace cairn::engine
