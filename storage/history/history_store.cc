#include "storage/history/history_store.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "core/chain/merkle_path.h"
#include "core/checkpoint/contents.h"
#include "storage/checkpoints/base_file.h"

namespace cairn::storage {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kHistoryPollInterval = std::chrono::seconds(1);
/// Checking this many tiles takes about a millisecond.
constexpr int kTilesPerScrub = 16;
/// The tiles that are checked before first use: a million blocks, in less than a second.
constexpr std::uint64_t kTilesCheckedAtStart = 4096;
constexpr auto kHistoryLogInterval = std::chrono::seconds(5);
/// A head has at most nine signatures.
constexpr std::size_t kMaxHeadBytes = std::size_t{64} << 10;
/// File names are zero-padded to this length, so that they sort by the head's size.
constexpr std::size_t kHeadNameDigits = 20;

std::string HeadFileName(Slot size) {
  const std::string digits = std::to_string(size);
  return std::string(kHeadNameDigits - digits.size(), '0') + digits;
}

}  // namespace

Status PutHead(const std::string& directory, Slot size, const std::string& note) {
  CAIRN_RETURN_IF_ERROR(MakeDirectories(directory + "/history/heads"));
  return ReplaceFile(directory + "/history/heads/" + HeadFileName(size), note);
}

Status CopyHeads(const std::string& from, const std::string& to) {
  const Result<std::vector<std::string>> names = ListNames(from + "/history/heads");
  if (!names.ok()) {
    return names.status().code() == Code::kNotFound ? Status::Ok() : names.status();
  }
  CAIRN_RETURN_IF_ERROR(MakeDirectories(to + "/history/heads"));
  for (const std::string& name : names.value()) {
    const Result<std::string> note = ReadSmallFile(from + "/history/heads/" + name, kMaxHeadBytes);
    CAIRN_RETURN_IF_ERROR(note.status());
    CAIRN_RETURN_IF_ERROR(ReplaceFile(to + "/history/heads/" + name, note.value()));
  }
  return Status::Ok();
}

Result<std::unique_ptr<HistoryStore>> HistoryStore::Open(const std::string& directory,
                                                         const Ledger* ledger, Slot decided,
                                                         LogCallback log,
                                                         std::shared_ptr<const BaseFile> base) {
  const std::string path = directory + "/history";
  CAIRN_RETURN_IF_ERROR(MakeDirectories(path + "/heads"));
  Result<HistoryFiles> files = HistoryFiles::Open(path, decided + 1);
  CAIRN_RETURN_IF_ERROR(files.status());
  return std::unique_ptr<HistoryStore>(new HistoryStore(path, std::move(files).value(), ledger,
                                                        decided, std::move(log), std::move(base)));
}

HistoryStore::HistoryStore(std::string path, HistoryFiles files, const Ledger* ledger, Slot decided,
                           LogCallback log, std::shared_ptr<const BaseFile> base)
    : path_(std::move(path)),
      ledger_(ledger),
      log_(std::move(log)),
      base_(std::move(base)),
      files_(std::move(files)),
      total_(decided + 1),
      progress_logged_at_(Clock::now()) {
  thread_ = std::thread([this] { Run(); });
}

HistoryStore::~HistoryStore() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void HistoryStore::Add(Slot slot, const Hash& block) {
  const std::lock_guard lock(mutex_);
  total_ = slot + 1;
  if (is_validated_ && files_.tree().size() == slot) {
    files_.Add(block);
  } else {
    is_behind_ = true;
    changed_.notify_one();
  }
}

HistoryStore::Progress HistoryStore::progress() const {
  const std::lock_guard lock(mutex_);
  return {is_validated_ ? files_.tree().size() : 0, total_};
}

std::optional<Hash> HistoryStore::RootAt(Slot size) const {
  {
    const std::lock_guard lock(mutex_);
    if (is_validated_ && files_.tree().size() == size) {
      return files_.tree().Root();
    }
  }
  return size == 0 ? std::nullopt : SubtreeReader()(0, size);
}

chain::SubtreeRootFn HistoryStore::SubtreeReader() const {
  const chain::SubtreeRootFn roots =
      chain::MakeSubtreeRootFn([this](std::size_t level, std::uint64_t first, std::size_t count) {
        return ReadKept(level, first, count);
      });
  return [this, roots](std::uint64_t begin, std::uint64_t end) -> std::optional<Hash> {
    const std::lock_guard lock(mutex_);
    return is_validated_ && end <= files_.tree().size() ? roots(begin, end) : std::nullopt;
  };
}

chain::LevelReader HistoryStore::LevelReader() const {
  return [this](std::size_t level, std::uint64_t first, std::size_t count) {
    const std::lock_guard lock(mutex_);
    return is_validated_ && first + count <= chain::LevelSize(level, files_.tree().size())
               ? ReadKept(level, first, count)
               : std::vector<Hash>();
  };
}

chain::KeptTiles HistoryStore::kept_tiles() const {
  const std::lock_guard lock(mutex_);
  return tiles_;
}

std::vector<Hash> HistoryStore::ReadKept(std::size_t level, std::uint64_t first,
                                         std::size_t count) const {
  return tiles_.Has(level, first / HistoryFiles::kTileSize)
             ? files_.ReadChecked(level, first, count)
             : std::vector<Hash>();
}

Status HistoryStore::KeepHead(Slot size, const std::string& note) const {
  return ReplaceFile(path_ + "/heads/" + HeadFileName(size), note);
}

Result<std::vector<Slot>> HistoryStore::KeptHeadSizes() const {
  const Result<std::vector<std::string>> names = ListNames(path_ + "/heads");
  CAIRN_RETURN_IF_ERROR(names.status());
  std::vector<Slot> sizes;
  for (const std::string& name : names.value()) {
    // An interrupted write leaves a file with a longer name.
    if (const Slot size = std::strtoull(name.c_str(), nullptr, 10); name == HeadFileName(size)) {
      sizes.push_back(size);
    }
  }
  return sizes;
}

Result<std::string> HistoryStore::ReadHead(Slot size) const {
  return ReadSmallFile(path_ + "/heads/" + HeadFileName(size), kMaxHeadBytes);
}

Status HistoryStore::DeleteHead(Slot size) const {
  return DeleteDurably(path_ + "/heads/" + HeadFileName(size));
}

Result<std::vector<std::string>> HistoryStore::KeptHeads() const {
  const Result<std::vector<Slot>> sizes = KeptHeadSizes();
  CAIRN_RETURN_IF_ERROR(sizes.status());
  std::vector<std::string> notes;
  for (const Slot size : sizes.value()) {
    Result<std::string> note = ReadHead(size);
    CAIRN_RETURN_IF_ERROR(note.status());
    notes.push_back(std::move(note).value());
  }
  return notes;
}

// --- The background thread

void HistoryStore::Run() {
  Clock::duration pause{};
  while (WaitForWork(pause)) {
    const Clock::time_point began = Clock::now();
    const bool busy = CatchUp();
    WriteTiles();
    if (!busy) {
      FreeDroppedTiles();
      ScrubTiles();
    }
    // Sleeping as long as the work took limits the thread to half of a core.
    pause = busy ? Clock::now() - began : Clock::duration(kHistoryPollInterval);
  }
  WriteTiles();
  if (const Status synced = SyncFiles(path_); !synced.ok()) {
    LogError("the history for proofs may be rebuilt after a power loss: " + synced.message());
  }
}

bool HistoryStore::WaitForWork(Clock::duration time) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, time, [this] { return stopping_ || is_behind_; });
  is_behind_ = false;
  return !stopping_;
}

Result<std::vector<Hash>> HistoryStore::ReadLeaves(Slot first, Slot last) const {
  std::vector<Hash> leaves;
  const std::shared_ptr<CheckpointFile> file = base_ == nullptr ? nullptr : base_->get();
  if (file != nullptr && first <= file->index()->slot()) {
    const std::size_t count = std::min(last, file->index()->slot()) + 1 - first;
    leaves = checkpoint::MakeLevelReader(file->reader())(0, first, count);
    if (leaves.size() != count) {
      return Status::Integrity("the hash of block " + std::to_string(first) + " in " +
                               file->path() + " can't be read");
    }
    first += count;
  }
  if (first <= last) {
    const Result<std::vector<Hash>> hashes = ledger_->HashesOf(first, last);
    CAIRN_RETURN_IF_ERROR(hashes.status());
    for (const Hash& hash : hashes.value()) {
      leaves.push_back(chain::HashLeaf(ViewOf(hash.bytes)));
    }
  }
  return leaves;
}

Status HistoryStore::AdoptBase(const CheckpointFile& base) {
  const Slot slot = base.index()->slot();
  if (adopted_base_ != slot) {
    Result<chain::KeptTiles> kept = checkpoint::ReadKeptTiles(base.reader());
    CAIRN_RETURN_IF_ERROR(kept.status());
    adopted_base_ = slot;
    const std::lock_guard lock(mutex_);
    tiles_ = std::move(kept).value();
  }
  {
    const std::lock_guard lock(mutex_);
    if (files_.tree().size() / HistoryFiles::kTileSize >= (slot + 1) / HistoryFiles::kTileSize) {
      return Status::Ok();
    }
    is_validated_ = false;  // Keeps other threads away from the files.
  }
  return CopyTiles(base);
}

Status HistoryStore::CopyTiles(const CheckpointFile& base) {
  const Slot size = base.index()->slot() + 1;
  const Result<HistoryFiles> emptied = HistoryFiles::Open(path_, 0);
  CAIRN_RETURN_IF_ERROR(emptied.status());
  Status status;
  const Status read = checkpoint::ScanTiles(base.reader(), [&](const checkpoint::Tile& tile) {
    const std::uint64_t first = tile.number * HistoryFiles::kTileSize;
    if (tile.level == 0) {
      LogProgress({first, progress().total});
    }
    status = emptied->Write({tile.level, first, tile.hashes});
    const std::lock_guard lock(mutex_);
    status = stopping_ ? Status::Unavailable("the node stops") : status;
    return status.ok();
  });
  CAIRN_RETURN_IF_ERROR(status);
  CAIRN_RETURN_IF_ERROR(read);
  // Sync before resizing: after a power loss, zeros in place of the tiles would count as damage.
  CAIRN_RETURN_IF_ERROR(SyncFiles(path_));
  CAIRN_RETURN_IF_ERROR(emptied->Resize(size));
  Result<HistoryFiles> copied = HistoryFiles::Open(path_, size);
  CAIRN_RETURN_IF_ERROR(copied.status());
  const std::lock_guard lock(mutex_);
  files_ = std::move(copied).value();
  return Status::Ok();
}

bool HistoryStore::CatchUp() {
  const std::shared_ptr<CheckpointFile> base = base_ == nullptr ? nullptr : base_->get();
  const Clock::time_point began = Clock::now();
  if (base != nullptr && began >= next_copy_at_) {
    if (const Status adopted = AdoptBase(*base); adopted.ok()) {
      next_copy_at_ = {};
    } else if (WaitForWork({})) {
      LogError("the history for proofs waits for the base: " + adopted.message());
      next_copy_at_ = Clock::now() + (Clock::now() - began) + kHistoryPollInterval;
    } else {
      return false;
    }
  }
  if (!is_validated_ && (next_copy_at_ > began || !Validate(base.get()))) {
    return false;
  }
  const Progress current = progress();
  LogProgress(current);
  if (current.is_complete()) {
    return false;
  }
  const Slot end_of_tile = (current.size / HistoryFiles::kTileSize + 1) * HistoryFiles::kTileSize;
  const Result<std::vector<Hash>> hashes =
      ReadLeaves(current.size, std::min(current.total, end_of_tile) - 1);
  if (!hashes.ok()) {
    LogError("the history for proofs waits for a block: " + hashes.status().message());
    return false;
  }
  const std::lock_guard lock(mutex_);
  for (const Hash& hash : hashes.value()) {
    files_.AddLeaf(hash);
  }
  return true;
}

std::optional<bool> HistoryStore::MatchesBase(const CheckpointFile& base) const {
  const chain::LevelReader levels = checkpoint::MakeLevelReader(base.reader());
  const Slot size = base.index()->slot() + 1;
  for (std::size_t level = 1; chain::LevelSize(level, size) > 0; ++level) {
    const std::size_t count = chain::LevelSize(level, size) % HistoryFiles::kTileSize;
    if (count == 0) {
      continue;
    }
    const std::uint64_t first = chain::LevelSize(level, size) - count;
    const std::vector<Hash> expected = levels(level, first, count);
    if (expected.size() < count) {
      return std::nullopt;
    }
    if (files_.Read(level, first, count) != expected) {
      return false;
    }
  }
  return true;
}

bool HistoryStore::Validate(const CheckpointFile* base) {
  // No lock is needed: until the files are validated, only this thread changes them.
  const Slot size = files_.tree().size();
  // Only the base can confirm the parent hash of a dropped tile.
  const std::optional<bool> matches_base = base == nullptr ? true : MatchesBase(*base);
  if (!matches_base) {
    return false;
  }
  bool same = *matches_base && files_.TailMatches(tiles_);
  if (same && size > 0 && tiles_.Covers(size - 1)) {
    const Slot first = size - HistoryFiles::kTileSize;
    const Result<std::vector<Hash>> leaves = ReadLeaves(first, size - 1);
    if (!leaves.ok()) {
      return false;
    }
    same = files_.Read(0, first, HistoryFiles::kTileSize) == leaves.value();
  }
  for (std::uint64_t tile = 0, left = kTilesCheckedAtStart;
       same && left > 0 && files_.IsWritten(0, tile); tile = tiles_.NextKept(0, tile + 1), --left) {
    same = files_.MatchesParent(0, tile);
  }
  if (same) {
    const std::lock_guard lock(mutex_);
    is_validated_ = true;
    return true;
  }
  log_("the history for proofs in " + path_ +
       " is damaged, or belongs to another chain: it is rebuilt");
  Reopen(0);
  if (base != nullptr) {
    next_copy_at_ =
        Clock::now() + kHistoryPollInterval;  // Avoids a busy loop if the disk corrupts every copy.
  }
  return false;
}

void HistoryStore::WriteTiles() {
  std::vector<HistoryFiles::Chunk> chunks;
  {
    const std::lock_guard lock(mutex_);
    if (!is_validated_) {
      return;
    }
    chunks = files_.UnwrittenChunks();
  }
  for (const HistoryFiles::Chunk& chunk : chunks) {
    if (const Status written = files_.Write(chunk); !written.ok()) {
      LogError("the history for proofs stays in memory: " + written.message());
      return;
    }
    const std::lock_guard lock(mutex_);
    files_.MarkWritten(chunk);
  }
}

void HistoryStore::FreeDroppedTiles() {
  // A start uses the ledger's base and needs its tiles, so wait until the ledger has moved too.
  if (!is_validated_ || freed_base_ == adopted_base_ || ledger_->base() < adopted_base_) {
    return;
  }
  freed_base_ = adopted_base_;
  if (const Status freed = files_.KeepOnly(tiles_); !freed.ok()) {
    LogError("the dropped hashes of the history keep their space: " + freed.message());
  }
}

void HistoryStore::ScrubTiles() {
  std::unique_lock lock(mutex_);
  const std::optional<Slot> valid_blocks = files_.valid_blocks();
  lock.unlock();
  if (!is_validated_) {
    return;
  }
  if (valid_blocks) {
    return RebuildFrom(*valid_blocks);
  }
  for (int i = 0; i < kTilesPerScrub; ++i) {
    // No lock is needed: only this thread changes which tiles are written and kept.
    scrub_tile_ = tiles_.NextKept(scrub_level_, scrub_tile_);
    if (!files_.IsWritten(scrub_level_, scrub_tile_)) {
      scrub_level_ = scrub_tile_ == 0 ? 0 : scrub_level_ + 1;
      scrub_tile_ = 0;
      return;
    }
    if (files_.MatchesParent(scrub_level_, scrub_tile_)) {
      ++scrub_tile_;
      continue;
    }
    return RebuildFrom(scrub_tile_ << (chain::kLevelBits * (scrub_level_ + 1)));
  }
}

void HistoryStore::RebuildFrom(Slot valid_blocks) {
  log_("the history for proofs in " + path_ + " is damaged after block " +
       std::to_string(valid_blocks) + ": it is rebuilt from there");
  Reopen(valid_blocks);
}

void HistoryStore::Reopen(Slot max_size) {
  Result<HistoryFiles> reopened = HistoryFiles::Open(path_, max_size);
  if (reopened.ok()) {
    const std::lock_guard lock(mutex_);
    files_ = std::move(reopened).value();
    is_validated_ = false;  // Open trusts the content of the files.
    is_behind_ = true;
  }
}

void HistoryStore::LogError(const std::string& message) {
  if (std::exchange(last_error_, message) != message) {
    log_(message);
  }
}

void HistoryStore::LogProgress(const Progress& progress) {
  const Clock::time_point now = Clock::now();
  if (progress.is_complete()) {
    if (std::exchange(has_logged_progress_, false)) {
      log_("the history for proofs covers all " + std::to_string(progress.total) + " blocks");
    }
    progress_logged_at_ = now;
  } else if (now - progress_logged_at_ >= kHistoryLogInterval) {
    progress_logged_at_ = now;
    has_logged_progress_ = true;
    log_("builds the history for proofs from its chain: " + std::to_string(progress.size) + " of " +
         std::to_string(progress.total) + " blocks");
  }
}

}  // namespace cairn::storage
