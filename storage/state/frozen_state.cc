#include "storage/state/frozen_state.h"

#include <utility>

namespace cairn::storage {

FrozenState::FrozenState(rocksdb::DB* db, Overlays overlays)
    : db_(db), written_(db->GetSnapshot()), overlays_(std::move(overlays)) {}

FrozenState::~FrozenState() { db_->ReleaseSnapshot(written_); }

bool FrozenState::CopySome() {
  constexpr std::size_t kBytesInAStep = std::size_t{128} << 10;
  if (overlays_.active == nullptr || copy_ == nullptr) {
    return true;
  }
  for (const std::size_t until = copy_->changed_bytes() + kBytesInAStep;
       copied_shards_ < Overlay::kShards; ++copied_shards_) {
    if (copy_->changed_bytes() >= until) {
      return false;
    }
    overlays_.active->CopyShardAt(copied_shards_, overlays_.mark, copy_.get());
  }
  overlays_.active = std::move(copy_);
  overlays_.mark = Overlay::Cursor::kPresent;
  return true;
}

void FrozenState::Scan(std::string_view from, std::string_view to, const Visit& visit) const {
  // A cursor sorts its overlay, and the loop has cursors of its own.
  if (!std::exchange(are_copies_, true)) {
    if (overlays_.active != nullptr) {
      overlays_.active = overlays_.active->CopyAt(overlays_.mark);
    }
    if (overlays_.frozen != nullptr) {
      overlays_.frozen = overlays_.frozen->CopyAt(Overlay::Cursor::kPresent);
    }
  }
  if (!status_.ok()) {
    return;
  }
  const StateLayers layers{
      .active = overlays_.active.get(), .frozen = overlays_.frozen.get(), .written = written_};
  std::string rest;
  if (const rocksdb::Status read = ScanLayers(db_, layers, from, to, visit, {}, &rest);
      !read.ok()) {
    status_ = {read.IsCorruption() ? Code::kIntegrity : Code::kOther,
               "could not read the state " + db_->GetName() + ": RocksDB says \"" +
                   read.ToString() + "\"."};
  }
}

}  // namespace cairn::storage
