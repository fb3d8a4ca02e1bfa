#pragma once
// A view of the state after one block, which another thread can scan while the event loop applies
// later blocks (State::Capture). It consists of a RocksDB snapshot, the frozen overlay, and the
// active overlay at a mark. The event loop still changes the active overlay, so the thread may
// begin only after that overlay is frozen too, or has been copied with CopyStep.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "core/kv/table.h"
#include "storage/state/state_layers.h"

namespace cairn::storage {

class FrozenState final : public kv::TableView {
 public:
  struct Overlays {
    std::shared_ptr<const Overlay> active = nullptr;  ///< Null if the overlay was empty.
    Overlay::Mark mark = 0;
    std::shared_ptr<const Overlay> frozen = nullptr;
    std::uint64_t generation = 0;                 ///< See generation().
    std::shared_ptr<const void> token = nullptr;  ///< Lets the state detect that a view exists.
    bool is_full = false;                         ///< See is_full().
  };
  /// Takes a snapshot of `db`, which must outlive this object.
  FrozenState(rocksdb::DB* db, Overlays overlays);
  ~FrozenState() override;
  FrozenState(const FrozenState&) = delete;
  FrozenState& operator=(const FrozenState&) = delete;

  /// Returns the State::generation() from which this view may be scanned.
  [[nodiscard]] std::uint64_t generation() const { return overlays_.generation; }
  /// Returns true if the active overlay was due to be frozen. It may then have any size.
  [[nodiscard]] bool is_full() const { return overlays_.is_full; }

  /// Copies a part of the active overlay. Call it on the thread that uses the state. Returns true
  /// when the copy is complete; the view may then be scanned at any generation.
  [[nodiscard]] bool CopyStep();

  /// Not thread-safe. A read error ends the scan early and sets status(); the process continues.
  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override;
  /// Returns the first error of a scan, which is kIntegrity if the state is damaged.
  [[nodiscard]] const Status& status() const { return status_; }

 private:
  rocksdb::DB* db_;
  const rocksdb::Snapshot* snapshot_;
  Overlays overlays_;
  std::shared_ptr<Overlay> copy_ = std::make_shared<Overlay>();  // Built by CopyStep.
  std::size_t copied_shards_ = 0;
  mutable std::vector<const Overlay::Entry*> sorted_active_;
  mutable std::vector<const Overlay::Entry*> sorted_frozen_;
  mutable Status status_;
};

}  // namespace cairn::storage
