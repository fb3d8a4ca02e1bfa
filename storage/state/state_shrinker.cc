#include "storage/state/state_shrinker.h"

#include "common/limits.h"
#include "storage/files/unused_files.h"
#include "storage/state/full_merge.h"
#include "storage/state/state_impl.h"

namespace cairn::storage {
namespace {

/// So much garbage is not worth a merge.
constexpr std::uint64_t kHarmlessBytes = std::uint64_t{64} << 10;
constexpr Micros kIdleAfter = 5 * kSecond;

std::uint64_t BytesOfTables(rocksdb::DB* db) {
  std::uint64_t bytes = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes);
  return bytes;
}

}  // namespace

StateShrinker::StateShrinker(State* state, std::uint64_t live_bytes)
    : state_(state), generation_(state->GenerationOfPresent()), live_bytes_(live_bytes) {
  rocksdb::DB* const db = state->impl_->db.get();
  is_done_ = BytesOfTables(db) + LargeValuesIn(db).all <= live_bytes / 4 * 5 + kHarmlessBytes;
}

bool StateShrinker::Poll(Micros now) {
  if (!is_done_ && !worker_.started() && now >= next_check_) {
    const Micros filled_at = state_->impl_->filled_at;
    // A checkpoint, the merge and further garbage may each need the size of the live data.
    is_deferred_ = filled_at != 0 && now < filled_at + kIdleAfter &&
                   FreeSpaceAt(state_->impl_->db.get()) > kDiskRoomBytes + 3 * live_bytes_;
    if (is_deferred_) {
      next_check_ = now + kSecond;
    } else if (state_->WriteUpTo(generation_)) {
      worker_.Post([this] { Run(); });
    }
  }
  CancelIfDiskIsFull();
  return is_done_;
}

void StateShrinker::CancelIfDiskIsFull() {
  // Writes, or the merge of another database, may take the space that was free at the start.
  cancel_ =
      cancel_ || (worker_.started() && FreeSpaceAt(state_->impl_->db.get()) < kDiskFloorBytes);
}

void StateShrinker::Run() {
  rocksdb::DB* const db = state_->impl_->db.get();
  if (HasRoomToMerge(db, false) && MergeAll(db, false, &cancel_).ok()) {
    // Only a merge finds out what is garbage.
    const LargeValueBytes large = LargeValuesIn(db);
    if (4 * large.garbage > large.all && HasRoomToMerge(db, true)) {
      MergeAll(db, true, &cancel_).PermitUncheckedError();
    }
  }
  DeleteUnusedFiles(db, stop_).PermitUncheckedError();  // Includes the output of a cancelled merge.
  is_done_ = true;
}

}  // namespace cairn::storage
