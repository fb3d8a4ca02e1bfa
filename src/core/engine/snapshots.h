#pragma once
// A bounded cache of recent states. All pages of a list show the store at one revision, so the state of the
// first page is kept until the last page is read. Otherwise the later pages would need the version index,
// which takes seconds or minutes to build.

#include <memory>
#include <vector>

#include "core/engine/environment.h"
#include "core/kv/undo_log.h"

namespace cairn::engine {

class Snapshots {
 public:
  struct Snapshot {
    Revision revision = 0;
    Slot slot = 0;
    std::uint64_t generation = 0;
    std::unique_ptr<const kv::TableView> state;
    /// Set if `state` is of a later revision. It rewinds the entries, but not the keys of leases.
    std::unique_ptr<const kv::RewoundTable> rewound = nullptr;
    std::size_t rewound_bytes = 0;
    Micros last_read = 0;
    Micros timeout = 10 * kSecond;  ///< The state is dropped if nobody reads it for this long.
    bool is_spare = false;          ///< Its last reader has reached the end of its range.
  };

  explicit Snapshots(const Environment* env) : env_(env) {}

  /// Returns null if the revision is not kept. The result is valid until the next Keep or Expire.
  [[nodiscard]] Snapshot* Find(Revision revision);
  /// Keeps the state of the present revision, or rewinds it to an earlier one. Returns null if the undo log
  /// does not reach that revision, or if the cache is full. Requires: the revision is not kept.
  [[nodiscard]] Snapshot* Keep(Revision revision);
  /// Drops the unused states and those from before the base. Call it in each turn, before any read.
  void Expire(Micros now);

 private:
  /// These two drop spare states as needed, and return false if another state does not fit.
  [[nodiscard]] bool FitsState();
  [[nodiscard]] bool FitsUndoLog();

  const Environment* env_;
  std::vector<Snapshot> kept_;
};

}  // namespace cairn::engine
