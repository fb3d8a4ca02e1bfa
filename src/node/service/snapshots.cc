#include "node/service/snapshots.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kv/range.h"
#include "kv/readable.h"

namespace cairn::node {
namespace {

/// The states of one generation keep the same two overlays in memory (storage/state/state.h).
constexpr std::size_t kMostGenerations = 4;
constexpr std::size_t kMostStates = 256;
constexpr Micros kUnreadFor = 10 * kSecond;

}  // namespace

Snapshots::Kept* Snapshots::Find(Revision revision) {
  const auto kept = std::ranges::find(kept_, revision, &Kept::revision);
  return kept == kept_.end() ? nullptr : &*kept;
}

api::RangePart Snapshots::ReadPresent(const api::RangeCall& range, Micros now) {
  const kv::StateMachine& machine = *durable_->machine;
  const auto read = [&](const api::RangeCall& call) { return kv::ReadRange(machine, call); };
  api::RangePart part = counts_.Read(range, machine.revision(), read).value();
  Kept* const kept = Find(machine.revision());
  if (kept != nullptr) {
    kept->used = now;
    kept->is_spare = part.next.empty();
  } else if ((!part.next.empty() || range.goes_on) && MakeRoom()) {
    kept_.push_back({machine.revision(), durable_->state->generation(), durable_->state->Snapshot(),
                     now, part.next.empty(), machine.applied()});
  }
  return part;
}

bool Snapshots::MakeRoom() {
  std::set<std::uint64_t> all = {durable_->state->generation()};
  std::set<std::uint64_t> in_use = all;
  for (const Kept& kept : kept_) {
    all.insert(kept.generation);
    if (!kept.is_spare) {
      in_use.insert(kept.generation);
    }
  }
  if (all.size() > kMostGenerations) {
    const auto spare =
        std::ranges::find_if(all, [&](std::uint64_t one) { return !in_use.contains(one); });
    return spare != all.end() &&
           std::erase_if(kept_, [&](const Kept& one) { return one.generation == *spare; }) > 0;
  }
  if (kept_.size() == kMostStates) {
    // The longest unused one: a caller may read a range again that it has just finished.
    const auto spare = std::ranges::min_element(
        kept_, {}, [](const Kept& one) { return std::pair(!one.is_spare, one.used); });
    if (!spare->is_spare) {
      return false;
    }
    kept_.erase(spare);
  }
  return true;
}

std::optional<api::RangePart> Snapshots::ReadKept(const api::RangeCall& range, Micros now) {
  const kv::StateMachine& machine = *durable_->machine;
  // The base needs no check here, because Forget has dropped the states before it.
  const bool may_read =
      range.goes_on || (range.counts_rest && kv::CheckReadable(machine, {}, range).ok());
  Kept* const kept = may_read ? Find(range.revision) : nullptr;
  if (kept == nullptr) {
    return std::nullopt;
  }
  const kv::ReadPoint at{machine.applied(), kept->revision, machine.compacted()};
  const auto read = [&](const api::RangeCall& call) {
    return kv::ReadRange(*kept->state, at, call);
  };
  api::RangePart part = counts_.Read(range, kept->revision, read).value();
  kept->used = now;
  kept->is_spare = part.next.empty();
  return part;
}

void Snapshots::Forget(Micros now) {
  // A state from before the base may name values in blocks that are pruned.
  std::erase_if(kept_, [&](const Kept& one) {
    return now - one.used >= kUnreadFor || one.slot < durable_->ledger->base();
  });
}

}  // namespace cairn::node
