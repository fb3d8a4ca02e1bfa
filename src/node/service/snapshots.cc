#include "node/service/snapshots.h"

#include <algorithm>
#include <functional>
#include <numeric>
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
constexpr Micros kUndoFor = 60 * kSecond;
constexpr std::size_t kUndoBytes = std::size_t{32} << 20;
/// Of the undo log's records that the kept states hold on to.
constexpr std::size_t kMostRewoundBytes = 2 * kUndoBytes;

}  // namespace

Snapshots::Kept* Snapshots::Find(Revision revision) {
  const auto kept = std::ranges::find(kept_, revision, &Kept::revision);
  return kept == kept_.end() ? nullptr : &*kept;
}

api::RangePart Snapshots::ReadPresent(const api::RangeCall& range, Micros now,
                                      const kv::PartLimits& limits) {
  const kv::StateMachine& machine = *durable_->machine;
  const auto read = [&](const api::RangeCall& call) {
    return kv::ReadRange(machine, call, limits);
  };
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

std::optional<api::RangePart> Snapshots::ReadKept(const api::RangeCall& range, Micros now,
                                                  const kv::PartLimits& limits) {
  const kv::StateMachine& machine = *durable_->machine;
  // The base needs no check here, because Forget has dropped the states before it.
  const bool may_read =
      range.goes_on || (range.counts_rest && kv::CheckReadable(machine, {}, range).ok());
  Kept* const kept = may_read ? Find(range.revision) : nullptr;
  // The undo log rewinds the entries only, not the keys of a lease.
  if (kept == nullptr || (kept->rewound != nullptr && range.lease != 0)) {
    return std::nullopt;
  }
  const kv::ReadPoint at{machine.applied(), kept->revision, machine.compacted()};
  const auto read = [&](const api::RangeCall& call) {
    return kv::ReadRange(kept->rewound != nullptr ? *kept->rewound : *kept->state, at, call,
                         limits);
  };
  api::RangePart part = counts_.Read(range, kept->revision, read).value();
  kept->used = now;
  kept->is_spare = part.next.empty();
  return part;
}

std::optional<api::RangePart> Snapshots::ReadRecent(const api::RangeCall& range, Micros now,
                                                    const kv::PartLimits& limits) {
  const kv::StateMachine& machine = *durable_->machine;
  if (Find(range.revision) != nullptr || range.revision > machine.revision() || range.lease != 0 ||
      !kv::CheckReadable(machine, durable_->base->past(), range).ok()) {
    return ReadKept(range, now, limits);
  }
  if (range.to != api::KeyAfter(range.from)) {
    if (range.goes_on || range.counts_rest) {
      KeepRewound(range.revision, now);
    }
    return ReadKept(range, now, limits);
  }
  // A key that has not been put since needs no undo log.
  const std::optional<kv::RecordHead> head = machine.store().GetHead(range.from);
  auto changed =
      head && head->revision <= range.revision
          ? kv::UndoLog::Changed()
          : machine.store().undo_log().ChangedSince(range.revision, kv::kEntryPrefix + range.from);
  if (!changed) {
    return std::nullopt;
  }
  return kv::ReadRange(kv::RewoundTable(&machine.store().table(), *std::move(changed)),
                       {machine.applied(), range.revision, machine.compacted()}, range, limits);
}

void Snapshots::KeepRewound(Revision revision, Micros now) {
  const kv::StateMachine& machine = *durable_->machine;
  const auto is_spare = [](const Kept& one) { return one.is_spare && one.rewound != nullptr; };
  const auto rewound_bytes = [this] {
    return std::transform_reduce(kept_.begin(), kept_.end(), std::size_t{0}, std::plus(),
                                 std::mem_fn(&Kept::rewound_bytes));
  };
  // The new state holds on to kUndoBytes at most.
  if (rewound_bytes() + kUndoBytes > kMostRewoundBytes) {
    std::erase_if(kept_, is_spare);
  }
  if (rewound_bytes() + kUndoBytes > kMostRewoundBytes) {
    return;
  }
  std::optional<kv::UndoLog::Changed> changed = machine.store().undo_log().ChangedSince(revision);
  if (!changed || !MakeRoom()) {
    return;
  }
  std::size_t bytes = 0;
  for (const auto& [key, undo] : *changed) {
    bytes += undo->bytes();
  }
  Kept kept{
      revision,         durable_->state->generation(), durable_->state->Snapshot(), now, false,
      machine.applied()};
  kept.rewound = std::make_unique<kv::RewoundTable>(kept.state.get(), *std::move(changed));
  kept.rewound_bytes = bytes;
  kept_.push_back(std::move(kept));
}

void Snapshots::ExpectRecentReads(Micros now) {
  undo_until_ = now + kUndoFor;
  durable_->machine->SetUndoLimit(kUndoBytes);
}

void Snapshots::Forget(Micros now) {
  if (now >= undo_until_) {
    durable_->machine->SetUndoLimit(0);
  }
  // A state from before the base may name values in blocks that are pruned.
  std::erase_if(kept_, [&](const Kept& one) {
    return now - one.used >= kUnreadFor || one.slot < durable_->ledger->base() ||
           (one.rewound != nullptr && one.revision < durable_->base->past().revision);
  });
}

}  // namespace cairn::node
