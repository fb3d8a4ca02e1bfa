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

constexpr auto kEvery = std::chrono::seconds(1);
/// Checking this many tiles takes about a millisecond.
constexpr int kTilesAStep = 16;
/// The tiles that are checked before first use: a million blocks, in less than a second.
constexpr std::uint64_t kTilesAtStart = 4096;
constexpr auto kSayEvery = std::chrono::seconds(5);
/// A head has at most nine signatures.
constexpr std::size_t kMaxHeadBytes = std::size_t{64} << 10;
/// File names are zero-padded to this length, so that they sort by the head's size.
constexpr std::size_t kNameDigits = 20;

std::string HeadFileName(Slot size) {
  const std::string digits = std::to_string(size);
  return std::string(kNameDigits - digits.size(), '0') + digits;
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
                                                         Say say,
                                                         std::shared_ptr<const BaseFile> base) {
  const std::string path = directory + "/history";
  CAIRN_RETURN_IF_ERROR(MakeDirectories(path + "/heads"));
  Result<HistoryFiles> files = HistoryFiles::Open(path, decided + 1);
  CAIRN_RETURN_IF_ERROR(files.status());
  return std::unique_ptr<HistoryStore>(new HistoryStore(path, std::move(files).value(), ledger,
                                                        decided, std::move(say), std::move(base)));
}

HistoryStore::HistoryStore(std::string path, HistoryFiles files, const Ledger* ledger, Slot decided,
                           Say say, std::shared_ptr<const BaseFile> base)
    : path_(std::move(path)),
      ledger_(ledger),
      say_(std::move(say)),
      base_(std::move(base)),
      files_(std::move(files)),
      all_(decided + 1),
      said_at_(Clock::now()) {
  thread_ = std::thread([this] { Run(); });
}

HistoryStore::~HistoryStore() {
  {
    const std::lock_guard lock(mutex_);
    leave_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void HistoryStore::Add(Slot slot, const Hash& block) {
  const std::lock_guard lock(mutex_);
  all_ = slot + 1;
  if (compared_ && files_.tree().size() == slot) {
    files_.Add(block);
  } else {
    behind_ = true;
    changed_.notify_one();
  }
}

HistoryStore::Progress HistoryStore::progress() const {
  const std::lock_guard lock(mutex_);
  return {compared_ ? files_.tree().size() : 0, all_};
}

std::optional<Hash> HistoryStore::RootAt(Slot size) const {
  {
    const std::lock_guard lock(mutex_);
    if (compared_ && files_.tree().size() == size) {
      return files_.tree().Root();
    }
  }
  return size == 0 ? std::nullopt : Subtrees()(0, size);
}

chain::SubtreeRoot HistoryStore::Subtrees() const {
  const chain::SubtreeRoot roots =
      chain::FromLevels([this](std::size_t level, std::uint64_t first, std::size_t count) {
        return ReadKept(level, first, count);
      });
  return [this, roots](std::uint64_t begin, std::uint64_t end) -> std::optional<Hash> {
    const std::lock_guard lock(mutex_);
    return compared_ && end <= files_.tree().size() ? roots(begin, end) : std::nullopt;
  };
}

chain::ReadLevel HistoryStore::Levels() const {
  return [this](std::size_t level, std::uint64_t first, std::size_t count) {
    const std::lock_guard lock(mutex_);
    return compared_ && first + count <= chain::EntriesOf(level, files_.tree().size())
               ? ReadKept(level, first, count)
               : std::vector<Hash>();
  };
}

chain::KeptTiles HistoryStore::tiles() const {
  const std::lock_guard lock(mutex_);
  return tiles_;
}

std::vector<Hash> HistoryStore::ReadKept(std::size_t level, std::uint64_t first,
                                         std::size_t count) const {
  return tiles_.Has(level, first / HistoryFiles::kTile) ? files_.ReadChecked(level, first, count)
                                                        : std::vector<Hash>();
}

Status HistoryStore::KeepHead(Slot size, const std::string& note) const {
  return ReplaceFile(path_ + "/heads/" + HeadFileName(size), note);
}

Result<std::vector<Slot>> HistoryStore::KeptSizes() const {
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
  const Result<std::vector<Slot>> sizes = KeptSizes();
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
  while (Pause(pause)) {
    const Clock::time_point began = Clock::now();
    const bool busy = CatchUp();
    WriteTiles();
    if (!busy) {
      FreeDroppedTiles();
      CheckTiles();
    }
    // Sleeping as long as the work took limits the thread to half of a core.
    pause = busy ? Clock::now() - began : Clock::duration(kEvery);
  }
  WriteTiles();
  if (const Status synced = SyncFiles(path_); !synced.ok()) {
    Complain("the history for proofs may be rebuilt after a power loss: " + synced.message());
  }
}

bool HistoryStore::Pause(Clock::duration time) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, time, [this] { return leave_ || behind_; });
  behind_ = false;
  return !leave_;
}

Result<std::vector<Hash>> HistoryStore::LeavesOf(Slot first, Slot last) const {
  std::vector<Hash> leaves;
  const std::shared_ptr<CheckpointFile> file = base_ == nullptr ? nullptr : base_->get();
  if (file != nullptr && first <= file->index()->slot()) {
    const std::size_t count = std::min(last, file->index()->slot()) + 1 - first;
    leaves = checkpoint::LevelsOf(file->reader())(0, first, count);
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
      leaves.push_back(chain::LeafOf(ViewOf(hash.bytes)));
    }
  }
  return leaves;
}

Status HistoryStore::Follow(const CheckpointFile& base) {
  const Slot slot = base.index()->slot();
  if (followed_ != slot) {
    Result<chain::KeptTiles> kept = checkpoint::ReadKeptTiles(base.reader());
    CAIRN_RETURN_IF_ERROR(kept.status());
    followed_ = slot;
    const std::lock_guard lock(mutex_);
    tiles_ = std::move(kept).value();
  }
  {
    const std::lock_guard lock(mutex_);
    if (files_.tree().size() / HistoryFiles::kTile >= (slot + 1) / HistoryFiles::kTile) {
      return Status::Ok();
    }
    compared_ = false;  // Keeps other threads away from the files.
  }
  return CopyTiles(base);
}

Status HistoryStore::CopyTiles(const CheckpointFile& base) {
  const Slot size = base.index()->slot() + 1;
  const Result<HistoryFiles> emptied = HistoryFiles::Open(path_, 0);
  CAIRN_RETURN_IF_ERROR(emptied.status());
  Status status;
  const Status read = checkpoint::ScanTiles(base.reader(), [&](const checkpoint::Tile& tile) {
    const std::uint64_t first = tile.number * HistoryFiles::kTile;
    if (tile.level == 0) {
      SayProgress({first, progress().all});
    }
    status = emptied->Write({tile.level, first, tile.hashes});
    const std::lock_guard lock(mutex_);
    status = leave_ ? Status::Unavailable("the node stops") : status;
    return status.ok();
  });
  CAIRN_RETURN_IF_ERROR(status);
  CAIRN_RETURN_IF_ERROR(read);
  // Sync before resizing: after a power loss, zeros in place of the tiles would count as damage.
  CAIRN_RETURN_IF_ERROR(SyncFiles(path_));
  CAIRN_RETURN_IF_ERROR(emptied->Lengthen(size));
  Result<HistoryFiles> copied = HistoryFiles::Open(path_, size);
  CAIRN_RETURN_IF_ERROR(copied.status());
  const std::lock_guard lock(mutex_);
  files_ = std::move(copied).value();
  return Status::Ok();
}

bool HistoryStore::CatchUp() {
  const std::shared_ptr<CheckpointFile> base = base_ == nullptr ? nullptr : base_->get();
  const Clock::time_point began = Clock::now();
  if (base != nullptr && began >= copy_at_) {
    if (const Status followed = Follow(*base); followed.ok()) {
      copy_at_ = {};
    } else if (Pause({})) {
      Complain("the history for proofs waits for the base: " + followed.message());
      copy_at_ = Clock::now() + (Clock::now() - began) + kEvery;
    } else {
      return false;
    }
  }
  if (!compared_ && (copy_at_ > began || !Compare(base.get()))) {
    return false;
  }
  const Progress there = progress();
  SayProgress(there);
  if (there.whole()) {
    return false;
  }
  const Slot end_of_tile = (there.size / HistoryFiles::kTile + 1) * HistoryFiles::kTile;
  const Result<std::vector<Hash>> hashes =
      LeavesOf(there.size, std::min(there.all, end_of_tile) - 1);
  if (!hashes.ok()) {
    Complain("the history for proofs waits for a block: " + hashes.status().message());
    return false;
  }
  const std::lock_guard lock(mutex_);
  for (const Hash& hash : hashes.value()) {
    files_.AddLeaf(hash);
  }
  return true;
}

std::optional<bool> HistoryStore::EndsLike(const CheckpointFile& base) const {
  const chain::ReadLevel levels = checkpoint::LevelsOf(base.reader());
  const Slot size = base.index()->slot() + 1;
  for (std::size_t level = 1; chain::EntriesOf(level, size) > 0; ++level) {
    const std::size_t count = chain::EntriesOf(level, size) % HistoryFiles::kTile;
    if (count == 0) {
      continue;
    }
    const std::uint64_t first = chain::EntriesOf(level, size) - count;
    const std::vector<Hash> theirs = levels(level, first, count);
    if (theirs.size() < count) {
      return std::nullopt;
    }
    if (files_.Read(level, first, count) != theirs) {
      return false;
    }
  }
  return true;
}

bool HistoryStore::Compare(const CheckpointFile* base) {
  // No lock is needed: until the files are validated, only this thread changes them.
  const Slot size = files_.tree().size();
  // Only the base can confirm the parent hash of a dropped tile.
  const std::optional<bool> like_base = base == nullptr ? true : EndsLike(*base);
  if (!like_base) {
    return false;
  }
  bool same = *like_base && files_.EdgeFits(tiles_);
  if (same && size > 0 && tiles_.Covers(size - 1)) {
    const Slot first = size - HistoryFiles::kTile;
    const Result<std::vector<Hash>> leaves = LeavesOf(first, size - 1);
    if (!leaves.ok()) {
      return false;
    }
    same = files_.Read(0, first, HistoryFiles::kTile) == leaves.value();
  }
  for (std::uint64_t tile = 0, left = kTilesAtStart; same && left > 0 && files_.HasWritten(0, tile);
       tile = tiles_.Next(0, tile + 1), --left) {
    same = files_.FitsAbove(0, tile);
  }
  if (same) {
    const std::lock_guard lock(mutex_);
    compared_ = true;
    return true;
  }
  say_("the history for proofs in " + path_ +
       " is damaged, or belongs to another chain: it is rebuilt");
  Reopen(0);
  if (base != nullptr) {
    copy_at_ = Clock::now() + kEvery;  // Avoids a busy loop if the disk corrupts every copy.
  }
  return false;
}

void HistoryStore::WriteTiles() {
  std::vector<HistoryFiles::Piece> pieces;
  {
    const std::lock_guard lock(mutex_);
    if (!compared_) {
      return;
    }
    pieces = files_.Unwritten();
  }
  for (const HistoryFiles::Piece& piece : pieces) {
    if (const Status written = files_.Write(piece); !written.ok()) {
      Complain("the history for proofs stays in memory: " + written.message());
      return;
    }
    const std::lock_guard lock(mutex_);
    files_.Forget(piece);
  }
}

void HistoryStore::FreeDroppedTiles() {
  // A start uses the ledger's base and needs its tiles, so wait until the ledger has moved too.
  if (!compared_ || freed_ == followed_ || ledger_->base() < followed_) {
    return;
  }
  freed_ = followed_;
  if (const Status freed = files_.KeepOnly(tiles_); !freed.ok()) {
    Complain("the dropped hashes of the history keep their space: " + freed.message());
  }
}

void HistoryStore::CheckTiles() {
  std::unique_lock lock(mutex_);
  const std::optional<Slot> sound = files_.sound();
  lock.unlock();
  if (!compared_) {
    return;
  }
  if (sound) {
    return MakeAgain(*sound);
  }
  for (int i = 0; i < kTilesAStep; ++i) {
    // No lock is needed: only this thread changes which tiles are written and kept.
    tile_ = tiles_.Next(level_, tile_);
    if (!files_.HasWritten(level_, tile_)) {
      level_ = tile_ == 0 ? 0 : level_ + 1;
      tile_ = 0;
      return;
    }
    if (files_.FitsAbove(level_, tile_)) {
      ++tile_;
      continue;
    }
    return MakeAgain(tile_ << (chain::kLevelBits * (level_ + 1)));
  }
}

void HistoryStore::MakeAgain(Slot sound) {
  say_("the history for proofs in " + path_ + " is damaged after block " + std::to_string(sound) +
       ": it is rebuilt from there");
  Reopen(sound);
}

void HistoryStore::Reopen(Slot most) {
  Result<HistoryFiles> reopened = HistoryFiles::Open(path_, most);
  if (reopened.ok()) {
    const std::lock_guard lock(mutex_);
    files_ = std::move(reopened).value();
    compared_ = false;  // Open trusts the content of the files.
    behind_ = true;
  }
}

void HistoryStore::Complain(const std::string& sentence) {
  if (std::exchange(trouble_, sentence) != sentence) {
    say_(sentence);
  }
}

void HistoryStore::SayProgress(const Progress& progress) {
  const Clock::time_point now = Clock::now();
  if (progress.whole()) {
    if (std::exchange(told_, false)) {
      say_("the history for proofs covers all " + std::to_string(progress.all) + " blocks");
    }
    said_at_ = now;
  } else if (now - said_at_ >= kSayEvery) {
    said_at_ = now;
    told_ = true;
    say_("builds the history for proofs from its chain: " + std::to_string(progress.size) + " of " +
         std::to_string(progress.all) + " blocks");
  }
}

}  // namespace cairn::storage
