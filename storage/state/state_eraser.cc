#include "storage/state/state_eraser.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <string_view>
#include <utility>
#include <vector>

#include "base/common/limits.h"
#include "storage/files/files.h"
#include "storage/state/full_compaction.h"
#include "storage/state/state_impl.h"

namespace cairn::storage {
namespace {

constexpr std::string_view kErasedMarker = "erased-";
constexpr std::uint64_t kMinShrinkGarbageBytes = std::uint64_t{64} << 10;
constexpr Micros kShrinkIdleTime = 5 * kSecond;
/// Skipping this many tombstones takes about 15 ms.
constexpr std::uint64_t kTombstoneThreshold = 65'536;
constexpr Micros kTombstonePause = 10 * kSecond;

std::vector<std::string> ListStateFiles(const std::string& path) {
  Result<std::vector<std::string>> names = ListNames(path);
  return names.ok() ? std::move(names).value() : std::vector<std::string>();
}

bool HasSnapshotBefore(rocksdb::DB* db, std::uint64_t sequence) {
  std::uint64_t count = 0;
  std::uint64_t oldest = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kNumSnapshots, &count);
  db->GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest);
  return count > 0 && oldest < sequence;
}

/// Makes the deletions durable in all folders of the data directory that have held values.
Status SyncFoldersWithValues(const std::string& state) {
  const std::filesystem::path directory = std::filesystem::path(state).parent_path();
  for (const char* const name : {"state", "versions", "ledger", "checkpoints", "."}) {
    const std::string folder = directory / name;
    // A folder may be missing, or be deleted meanwhile. The last sync covers that.
    if (Status synced = SyncDirectory(folder); !synced.ok()) {
      if (const Result<bool> exists = Exists(folder); !exists.ok() || exists.value()) {
        return synced;
      }
    }
  }
  return Status::Ok();
}

}  // namespace

StateEraser::StateEraser(State* state, Slot base) : state_(state), base_(base) {}

StateEraser::StateEraser(State* state, Shrink shrink)
    : state_(state), goal_(Goal::kShrink), live_bytes_(shrink.live_bytes) {
  rocksdb::DB* const db = state->impl_->db.get();
  std::uint64_t tables = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &tables);
  if (tables + GetBlobUsage(db).total <= live_bytes_ / 4 * 5 + kMinShrinkGarbageBytes) {
    step_ = Step::kDone;
  }
}

Slot StateEraser::LastErasedBase(const State& state) {
  Slot last = 0;
  for (const std::string& name : ListStateFiles(state.impl_->path)) {
    Slot slot = 0;
    if (name.starts_with(kErasedMarker)) {
      std::from_chars(name.data() + kErasedMarker.size(), name.data() + name.size(), slot);
    }
    last = std::max(last, slot);
  }
  return last;
}

bool StateEraser::Poll(Micros now) {
  if (goal_ == Goal::kTombstones && step_ == Step::kDone) {
    next_check_ = now + kTombstonePause + 20 * (now - compaction_started_at_);
    step_ = Step::kWaiting;
  }
  while (RunStep(now)) {
    step_ = static_cast<Step>(static_cast<int>(step_) + 1);
  }
  return step_ == Step::kDone;
}

bool StateEraser::IsDue(Micros now) {
  if (now < next_check_) {
    return false;
  }
  next_check_ = now + kSecond;
  const State::Impl& state = *state_->impl_;
  if (goal_ == Goal::kTombstones) {
    return state.skipped_tombstones.count >= kTombstoneThreshold &&
           HasSpaceToCompact(state.db.get(), false);
  }
  // A checkpoint, the compaction and further garbage may each need the size of the live data.
  return goal_ == Goal::kErase || state.filled_at == 0 ||
         now >= state.filled_at + kShrinkIdleTime ||
         FreeSpaceAt(state.db.get()) <= kDiskRoomBytes + 3 * live_bytes_;
}

void StateEraser::CancelIfDiskIsFull() {
  // Writes, or a compaction of another database, may take the space that was free at the start.
  if (compaction_.valid() && FreeSpaceAt(state_->impl_->db.get()) < kDiskFloorBytes) {
    cancel_ = true;
  }
}

bool StateEraser::RunStep(Micros now) {
  rocksdb::DB* const db = state_->impl_->db.get();
  switch (step_) {
    case Step::kWaiting:
      generation_ = state_->GenerationOfPresent();
      return IsDue(now);
    case Step::kWrite:
      if (!state_->WriteUpTo(generation_)) {
        return false;
      }
      sequence_ = db->GetLatestSequenceNumber();
      old_files_ = LiveFiles(db);
      return true;
    case Step::kSnapshots:
      compaction_started_at_ = now;
      return goal_ == Goal::kShrink || !HasSnapshotBefore(db, sequence_);
    case Step::kTables:
      return Compact(false);
    case Step::kLargeValues: {
      // RocksDB knows the amount of garbage only after the tables are compacted.
      const BlobUsage blobs = GetBlobUsage(db);
      const bool should_collect = goal_ != Goal::kTombstones &&
                                  blobs.garbage > (goal_ == Goal::kErase ? 0 : blobs.total / 4);
      if ((compaction_.valid() || should_collect) && !Compact(true)) {
        return false;
      }
      old_files_ = UnusedFiles(db);
      return true;
    }
    case Step::kOldFiles:
      return goal_ != Goal::kErase || DeleteOldFiles();
    case Step::kFolders:
      return goal_ != Goal::kErase || SyncFolders();
    case Step::kDone:
    case Step::kFailed:
      break;
  }
  return false;
}

bool StateEraser::Compact(bool rewrite_blobs) {
  rocksdb::DB* const db = state_->impl_->db.get();
  const bool is_optional = goal_ != Goal::kErase;
  if (compaction_.valid()) {
    if (compaction_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
      CancelIfDiskIsFull();
      return false;
    }
    obstacle_ = compaction_.get();
    if (!cancel_.exchange(false)) {  // A cancelled compaction starts again below.
      step_ = obstacle_.empty() ? step_ : is_optional ? Step::kDone : Step::kFailed;
      return obstacle_.empty();
    }
  }
  if (!HasSpaceToCompact(db, rewrite_blobs)) {
    obstacle_ = "it needs more free space to rewrite them";
    step_ = is_optional ? Step::kDone : step_;
    return false;
  }
  obstacle_.clear();
  old_files_ = LiveFiles(db);
  const SkippedTombstones range = goal_ == Goal::kTombstones
                                      ? std::exchange(state_->impl_->skipped_tombstones, {})
                                      : SkippedTombstones();
  compaction_ = std::async(std::launch::async, [=, this] {
    const rocksdb::Status status = CompactAll(db, rewrite_blobs, &cancel_, range.from, range.to);
    if (status.IsCompactionTooLarge()) {  // Another database has just set the shared limit.
      cancel_ = true;
    }
    if (cancel_ || is_optional) {  // RocksDB would keep a cancelled output for hours.
      DeleteUnusedFiles(db, stop_).PermitUncheckedError();
    }
    return status.ok() ? std::string()
                       : "RocksDB reports \"" + status.ToString() + "\", so restart the node";
  });
  return false;
}

bool StateEraser::DeleteOldFiles() {
  rocksdb::DB* const db = state_->impl_->db.get();
  RetainUnusedNames(db, &old_files_);
  if (deleter_.IsBusy()) {
    return false;
  }
  if (!old_files_.empty()) {
    deleter_.Post([this, db] { DeleteUnusedFiles(db, stop_).PermitUncheckedError(); });
    return false;
  }
  return true;
}

bool StateEraser::SyncFolders() {
  if (!sync_.valid()) {
    sync_ = std::async(std::launch::async, SyncFoldersWithValues, state_->impl_->path);
  }
  if (sync_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    return false;
  }
  if (const Status synced = sync_.get(); !synced.ok()) {
    obstacle_ = synced.message();
    step_ = Step::kFailed;
    return false;
  }
  WriteMarker();
  return true;
}

std::string StateEraser::DescribeRemainingFiles() const {
  const std::string& path = state_->impl_->path;
  std::vector<std::string> remaining;
  std::ranges::set_intersection(ListStateFiles(path), old_files_, std::back_inserter(remaining));
  if (remaining.empty()) {
    return path;
  }
  return path + "/" + remaining.front() +
         (remaining.size() == 1
              ? ""
              : " and " + std::to_string(remaining.size() - 1) + " more in that folder");
}

// Errors are ignored, because they only make the next start erase again.
void StateEraser::WriteMarker() const {
  const std::string prefix = state_->impl_->path + "/" + std::string(kErasedMarker);
  const std::string marker = prefix + std::to_string(base_);
  if (const Slot last = LastErasedBase(*state_); last != 0) {
    (void)::unlink((prefix + std::to_string(last)).c_str());
  }
  const FileDescriptor file(::open(marker.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
}

}  // namespace cairn::storage
