#include "core/engine/snapshot_cache.h"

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

SnapshotCache::Snapshot* SnapshotCache::Find(Revision revision) {
  const auto it = std::ranges::find(snapshots_, revision, &Snapshot::revision);
  return it == snapshots_.end() ? nullptr : &*it;
}

SnapshotCache::Snapshot* SnapshotCache::Create(Revision revision) {
  const kv::StateMachine& machine = *env_->machine;
  CAIRN_CHECK(revision <= machine.revision(), "only a revision that was reached has a state");
  std::optional<kv::UndoLog::UndoMap> changed;
  if (revision < machine.revision()) {
    changed =
        EvictForUndoRecords() ? machine.store().undo_log().ChangedSince(revision) : std::nullopt;
    if (!changed) {
      return nullptr;
    }
  }
  if (!EvictForState()) {
    return nullptr;
  }
  Snapshot snapshot{revision, machine.applied(), env_->storage->SnapshotGeneration(),
                    env_->storage->Snapshot()};
  if (changed) {
    for (const auto& [key, undo] : *changed) {
      snapshot.rewound_bytes += undo->bytes();
    }
    snapshot.rewound =
        std::make_unique<kv::RewoundTable>(snapshot.state.get(), *std::move(changed));
  }
  return &snapshots_.emplace_back(std::move(snapshot));
}

bool SnapshotCache::EvictForState() {
  std::set<std::uint64_t> generations = {env_->storage->SnapshotGeneration()};
  std::set<std::uint64_t> in_use = generations;
  for (const Snapshot& snapshot : snapshots_) {
    generations.insert(snapshot.generation);
    if (!snapshot.is_evictable) {
      in_use.insert(snapshot.generation);
    }
  }
  if (generations.size() > kMaxGenerations) {
    const auto victim = std::ranges::find_if(
        generations, [&](std::uint64_t candidate) { return !in_use.contains(candidate); });
    return victim != generations.end() && std::erase_if(snapshots_, [&](const Snapshot& candidate) {
                                            return candidate.generation == *victim;
                                          }) > 0;
  }
  if (snapshots_.size() == kMaxSnapshots) {
    // Evict the least recently used snapshot, because a caller may read a finished range again.
    const auto victim = std::ranges::min_element(snapshots_, {}, [](const Snapshot& candidate) {
      return std::pair(!candidate.is_evictable, candidate.last_read);
    });
    if (!victim->is_evictable) {
      return false;
    }
    snapshots_.erase(victim);
  }
  return true;
}

bool SnapshotCache::EvictForUndoRecords() {
  // Including the new snapshot, the cache holds at most twice the records of a full undo log.
  const auto fits = [this] {
    return std::transform_reduce(snapshots_.begin(), snapshots_.end(), std::size_t{0}, std::plus(),
                                 std::mem_fn(&Snapshot::rewound_bytes)) <= env_->sizes.undo_bytes;
  };
  if (!fits()) {
    std::erase_if(snapshots_, [](const Snapshot& candidate) {
      return candidate.is_evictable && candidate.rewound != nullptr;
    });
  }
  return fits();
}

void SnapshotCache::Expire(Micros now) {
  // A state from before the base may refer to values in pruned blocks.
  std::erase_if(snapshots_, [now, &base = env_->storage->Base()](const Snapshot& candidate) {
    return now >= candidate.last_read + candidate.timeout || candidate.slot < base.slot ||
           candidate.revision < base.revision;
  });
}

}  // namespace cairn::engine
