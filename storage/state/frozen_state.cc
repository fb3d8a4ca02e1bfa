#include "storage/state/frozen_state.h"

#include <utility>

namespace cairn::storage {

FrozenState::FrozenState(rocksdb::DB* db, Overlays overlays)
    : db_(db), snapshot_(db->GetSnapshot()), overlays_(std::move(overlays)) {}

FrozenState::~FrozenState() { db_->ReleaseSnapshot(snapshot_); }

bool FrozenState::CopyStep() {
  constexpr std::size_t kBytesPerStep = std::size_t{128} << 10;
  if (overlays_.active == nullptr || copy_ == nullptr) {
    return true;
  }
  for (const std::size_t until = copy_->changed_bytes() + kBytesPerStep;
       copied_shards_ < Overlay::kShards; ++copied_shards_) {
    if (copy_->changed_bytes() >= until) {
      return false;
    }
    overlays_.active->CopyShardAt(copied_shards_, overlays_.mark, copy_.get());
  }
  overlays_.active = std::move(copy_);
  overlays_.mark = Overlay::Cursor::kLatest;
  return true;
}

void FrozenState::Scan(std::string_view from, std::string_view to, const Visit& visit) const {
  // The loop's cursors sort the overlays in place, so this thread keeps an order of its own. A copy
  // of the entries would double the memory of a large delete.
  if (sorted_active_.empty() && overlays_.active != nullptr) {
    sorted_active_ = overlays_.active->Sorted();
  }
  if (sorted_frozen_.empty() && overlays_.frozen != nullptr) {
    sorted_frozen_ = overlays_.frozen->Sorted();
  }
  if (!status_.ok()) {
    return;
  }
  const StateLayers layers{.active = overlays_.active.get(),
                           .frozen = overlays_.frozen.get(),
                           .mark = overlays_.mark,
                           .snapshot = snapshot_,
                           .sorted_active = &sorted_active_,
                           .sorted_frozen = &sorted_frozen_};
  std::string resume_key;
  if (const rocksdb::Status read = ScanLayers(db_, layers, from, to, visit, {}, &resume_key);
      !read.ok()) {
    status_ = {read.IsCorruption() ? Code::kIntegrity : Code::kOther,
               "could not read the state " + db_->GetName() + ": RocksDB says \"" +
                   read.ToString() + "\"."};
  }
}

}  // namespace cairn::storage
