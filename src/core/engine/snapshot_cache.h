#pragma once
// A bounded cache of recent states. All pages of a list show the store at one revision, so the
// first page's state is cached until the last page is read. Otherwise the later pages would need
// the version index, which takes seconds or minutes to build.

#include <memory>
#include <vector>

#include "core/engine/environment.h"
#include "core/kv/undo_log.h"

namespace cairn::engine {

class SnapshotCache {
 public:
  struct Snapshot {
    Revision revision = 0;
    Slot slot = 0;
    std::uint64_t generation = 0;
    std::unique_ptr<const kv::TableView> state;
    /// Set if `state` has a later revision. Rewinds the entries, but not the keys of leases.
    std::unique_ptr<const kv::RewoundTable> rewound = nullptr;
    std::size_t rewound_bytes = 0;
    Micros last_read = 0;
    Micros timeout = 10 * kSecond;  ///< The snapshot expires if it is not read for this long.
    bool is_evictable = false;      ///< The last reader has reached the end of its range.
  };

  explicit SnapshotCache(const Environment* env) : env_(env) {}

  /// Returns null if the revision is not cached. The result is valid until Create or Expire.
  [[nodiscard]] Snapshot* Find(Revision revision);
  /// Caches the current state, rewound to `revision` if that is earlier. Returns null if the cache
  /// is full or the undo log does not reach the revision. Requires: the revision is not cached.
  [[nodiscard]] Snapshot* Create(Revision revision);
  /// Drops expired snapshots and those from before the base. Call in each turn, before any read.
  void Expire(Micros now);

 private:
  /// Both drop evictable snapshots as needed, and return false if a new snapshot does not fit.
  [[nodiscard]] bool EvictForState();
  [[nodiscard]] bool EvictForUndoRecords();

  const Environment* env_;
  std::vector<Snapshot> snapshots_;
};

}  // namespace cairn::engine
