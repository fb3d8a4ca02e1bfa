#include "core/engine/snapshots.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include "base/common/check.h"

namespace cairn::engine {
namespace {

/// Each generation keeps two overlays in memory (storage/state/state.h).
constexpr std::size_t kMaxGenerations = 4;
constexpr std::size_t kMaxSnapshots = 256;

}  // namespace

Snapshots::Snapshot* Snapshots::Find(Revision revision) {
  const auto kept = std::ranges::find(kept_, revision, &Snapshot::revision);
  return kept == kept_.end() ? nullptr : &*kept;
}

Snapshots::Snapshot* Snapshots::Keep(Revision revision) {
  const kv::StateMachine& machine = *env_->machine;
  CAIRN_CHECK(revision <= machine.revision(), "only a revision that was reached has a state");
  std::optional<kv::UndoLog::Changed> changed;
  if (revision < machine.revision()) {
    changed = FitsUndoLog() ? machine.store().undo_log().ChangedSince(revision) : std::nullopt;
    if (!changed) {
      return nullptr;
    }
  }
  if (!FitsState()) {
    return nullptr;
  }
  Snapshot kept{revision, machine.applied(), env_->storage->SnapshotGeneration(),
                env_->storage->Snapshot()};
  if (changed) {
    for (const auto& [key, undo] : *changed) {
      kept.rewound_bytes += undo->bytes();
    }
    kept.rewound = std::make_unique<kv::RewoundTable>(kept.state.get(), *std::move(changed));
  }
  return &kept_.emplace_back(std::move(kept));
}

bool Snapshots::FitsState() {
  std::set<std::uint64_t> all = {env_->storage->SnapshotGeneration()};
  std::set<std::uint64_t> in_use = all;
  for (const Snapshot& kept : kept_) {
    all.insert(kept.generation);
    if (!kept.is_spare) {
      in_use.insert(kept.generation);
    }
  }
  if (all.size() > kMaxGenerations) {
    const auto spare =
        std::ranges::find_if(all, [&](std::uint64_t one) { return !in_use.contains(one); });
    return spare != all.end() &&
           std::erase_if(kept_, [&](const Snapshot& one) { return one.generation == *spare; }) > 0;
  }
  if (kept_.size() == kMaxSnapshots) {
    // Evict the least recently used snapshot, because a caller may read a finished range again.
    const auto spare = std::ranges::min_element(
        kept_, {}, [](const Snapshot& one) { return std::pair(!one.is_spare, one.last_read); });
    if (!spare->is_spare) {
      return false;
    }
    kept_.erase(spare);
  }
  return true;
}

bool Snapshots::FitsUndoLog() {
  // Including the new snapshot, the cache holds at most twice the records of a full undo log.
  const auto fits = [this] {
    return std::transform_reduce(kept_.begin(), kept_.end(), std::size_t{0}, std::plus(),
                                 std::mem_fn(&Snapshot::rewound_bytes)) <= env_->sizes.undo_bytes;
  };
  if (!fits()) {
    std::erase_if(kept_,
                  [](const Snapshot& one) { return one.is_spare && one.rewound != nullptr; });
  }
  return fits();
}

void Snapshots::Expire(Micros now) {
  // A state from before the base may refer to values in pruned blocks.
  std::erase_if(kept_, [now, &base = env_->storage->Base()](const Snapshot& one) {
    return now >= one.last_read + one.timeout || one.slot < base.slot ||
           one.revision < base.revision;
  });
}

}  // namespace cairn::engine
