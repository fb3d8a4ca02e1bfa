#pragma once
// The state after one block, for a thread that reads all of it while the loop applies later blocks
// (State::Capture). It consists of a snapshot of RocksDB, the frozen overlay, and the active overlay at a
// mark. The loop still changes the active overlay, so the thread may begin only when that is frozen, too,
// or when the loop has copied it.

#include <cstdint>
#include <memory>
#include <string>

#include "base/common/status.h"
#include "core/kv/table.h"
#include "storage/state/state_layers.h"

namespace cairn::storage {

class FrozenState final : public kv::TableView {
 public:
  struct Overlays {
    std::shared_ptr<const Overlay> active = nullptr;  ///< Null: it was empty.
    Overlay::Mark mark = 0;
    std::shared_ptr<const Overlay> frozen = nullptr;
    std::uint64_t generation = 0;                 ///< Of the state, once both are frozen.
    std::shared_ptr<const void> token = nullptr;  ///< Tells the state that this object exists.
  };
  /// `db` is not owned. This takes its snapshot.
  FrozenState(rocksdb::DB* db, Overlays overlays);
  ~FrozenState() override;
  FrozenState(const FrozenState&) = delete;
  FrozenState& operator=(const FrozenState&) = delete;

  /// It can be read once State::generation() has reached this.
  [[nodiscard]] std::uint64_t generation() const { return overlays_.generation; }

  /// Copies a part of the active overlay, on the thread that uses the state. Once it has returned true, this
  /// object can be read at any generation.
  [[nodiscard]] bool CopySome();

  /// One thread at a time may call it. A failure does not end the process: the scan
  /// ends early, and status() says why.
  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override;
  /// The first failure of a scan. Integrity: the state is damaged.
  [[nodiscard]] const Status& status() const { return status_; }

 private:
  rocksdb::DB* db_;
  const rocksdb::Snapshot* written_;
  mutable Overlays overlays_;
  std::shared_ptr<Overlay> copy_ = std::make_shared<Overlay>();  // Of the active overlay.
  std::size_t copied_shards_ = 0;
  mutable bool are_copies_ = false;
  mutable Status status_;
};

}  // namespace cairn::storage
