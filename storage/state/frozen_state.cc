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
  // A cursor sorts its overlay, and the loop has cursors of its own.
  if (!std::exchange(has_own_copies_, true)) {
    if (overlays_.active != nullptr) {
      overlays_.active = overlays_.active->CopyAt(overlays_.mark);
    }
    if (overlays_.frozen != nullptr) {
      overlays_.frozen = overlays_.frozen->CopyAt(Overlay::Cursor::kLatest);
    }
  }
  if (!status_.ok()) {
    return;
  }
  const StateLayers layers{
      .active = overlays_.active.get(), .frozen = overlays_.frozen.get(), .snapshot = snapshot_};
  std::string resume_key;
  if (const rocksdb::Status read = ScanLayers(db_, layers, from, to, visit, {}, &resume_key);
      !read.ok()) {
    status_ = {read.IsCorruption() ? Code::kIntegrity : Code::kOther,
               "could not read the state " + db_->GetName() + ": RocksDB says \"" +
                   read.ToString() + "\"."};
  }
}

}  // namespace cairn::storage
