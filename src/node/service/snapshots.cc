#include "node/service/snapshots.h"

#include <algorithm>

#include "kv/range.h"

namespace cairn::node {
namespace {

/// Each keeps up to two overlays of the state in memory (storage/state/state.h).
constexpr std::size_t kMostStates = 4;
constexpr Micros kUnreadFor = 10 * kSecond;

}  // namespace

Snapshots::Kept* Snapshots::Find(Revision revision) {
  const auto kept = std::ranges::find(kept_, revision, &Kept::revision);
  return kept == kept_.end() ? nullptr : &*kept;
}

api::RangePart Snapshots::ReadPresent(const api::RangeCall& range, Micros now) {
  const kv::StateMachine& machine = *durable_->machine;
  api::RangePart part = kv::ReadRange(machine, range);
  Kept* const kept = Find(machine.revision());
  if (kept != nullptr) {
    kept->used = now;
    kept->is_spare = part.next.empty();
  } else if (!part.next.empty() || range.goes_on) {
    Keep(now, part.next.empty());
  }
  return part;
}

void Snapshots::Keep(Micros now, bool is_spare) {
  if (kept_.size() == kMostStates) {
    const auto spare = std::ranges::find(kept_, true, &Kept::is_spare);
    if (spare == kept_.end()) {
      return;
    }
    kept_.erase(spare);
  }
  kept_.push_back({durable_->machine->revision(), durable_->state->Snapshot(), now, is_spare});
}

std::optional<api::RangePart> Snapshots::ReadKept(const api::RangeCall& range, Micros now) {
  Kept* const kept = range.goes_on ? Find(range.revision) : nullptr;
  if (kept == nullptr) {
    return std::nullopt;
  }
  const kv::StateMachine& machine = *durable_->machine;
  api::RangePart part =
      kv::ReadRange(*kept->state, {machine.applied(), kept->revision, machine.compacted()}, range);
  kept->used = now;
  kept->is_spare = part.next.empty();
  return part;
}

void Snapshots::Forget(Micros now) {
  std::erase_if(kept_, [now](const Kept& one) { return now - one.used >= kUnreadFor; });
}

}  // namespace cairn::node
