#pragma once
// Maintains the history tree of a node's chain (core/chain/history_tree.h) in history/, and stores
// the signed heads that proofs need permanently in history/heads/.
//
// The event loop adds each block that it applies, which costs two hashes and no I/O. A background
// thread writes complete tiles and scrubs written ones. It also fills in missing hashes, from the
// base's file up to the base and from the ledger above it: the newest blocks after each start, or
// the whole chain if history/ is missing, damaged or of another chain. Until the tree is complete,
// the node works but signs and proves nothing. The store keeps the same tiles as the base's file
// (core/chain/kept_tiles.h), and frees the space of the others.

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "storage/history/history_files.h"
#include "storage/ledger/ledger.h"

namespace cairn::storage {

class BaseFile;
class CheckpointFile;

/// Copies the kept heads from one data directory to a new one.
[[nodiscard]] Status CopyHeads(const std::string& from, const std::string& to);
/// Stores the signed note of a head of `size` blocks in a new data directory.
[[nodiscard]] Status PutHead(const std::string& directory, Slot size, const std::string& note);

class HistoryStore {
 public:
  /// Receives log messages, on the background thread.
  using LogCallback = std::function<void(const std::string&)>;

  /// Opens `directory`/history. The blocks up to `decided` must be decided and on disk, and
  /// `ledger` must outlive the store. `base` may be null. Returns kOther after an I/O error.
  static Result<std::unique_ptr<HistoryStore>> Open(const std::string& directory,
                                                    const Ledger* ledger, Slot decided,
                                                    LogCallback log,
                                                    std::shared_ptr<const BaseFile> base = nullptr);
  ~HistoryStore();
  HistoryStore(const HistoryStore&) = delete;
  HistoryStore& operator=(const HistoryStore&) = delete;

  /// Adds the hash of a block that is decided and on disk. Call it for each slot, in order.
  void Add(Slot slot, const Hash& block);

  struct Progress {
    Slot size = 0;   ///< The number of blocks, from block 0 on, that the tree covers.
    Slot total = 0;  ///< The number of decided blocks.
    [[nodiscard]] bool is_complete() const { return size == total; }
  };
  [[nodiscard]] Progress progress() const;
  /// Returns the root of the first `size` blocks, or nothing if the tree does not cover them yet.
  [[nodiscard]] std::optional<Hash> RootAt(Slot size) const;
  /// Returns a reader for proofs (core/chain/merkle_path.h). It yields nothing for hashes that are
  /// not yet covered, dropped or damaged. The background thread rebuilds damaged hashes.
  [[nodiscard]] chain::SubtreeRootFn SubtreeReader() const;
  /// Like SubtreeReader, but reads the entries of a level, for a checkpoint. Usable on any thread.
  [[nodiscard]] chain::LevelReader LevelReader() const;
  /// Returns the tiles that are not dropped. The result reflects a new base within a second.
  [[nodiscard]] chain::KeptTiles kept_tiles() const;

  /// Durably stores the signed note of a head of `size` blocks.
  [[nodiscard]] Status KeepHead(Slot size, const std::string& note) const;
  /// Returns the notes of all kept heads, ordered by size.
  [[nodiscard]] Result<std::vector<std::string>> KeptHeads() const;
  /// Returns the sizes of the kept heads, ascending, from their file names.
  [[nodiscard]] Result<std::vector<Slot>> KeptHeadSizes() const;
  /// Returns the note of the kept head of that size.
  [[nodiscard]] Result<std::string> ReadHead(Slot size) const;
  /// Durably deletes the kept head of that size.
  [[nodiscard]] Status DeleteHead(Slot size) const;

 private:
  HistoryStore(std::string path, HistoryFiles files, const Ledger* ledger, Slot decided,
               LogCallback log, std::shared_ptr<const BaseFile> base);
  /// Implements chain::LevelReader. Requires: mutex_ is held, and the tree covers the entries.
  [[nodiscard]] std::vector<Hash> ReadKept(std::size_t level, std::uint64_t first,
                                           std::size_t count) const;
  void Run();
  /// Adopts the base's set of kept tiles, and copies its hashes if the tree lacks a complete tile.
  [[nodiscard]] Status AdoptBase(const CheckpointFile& base);
  /// Replaces the files with the tiles of the base.
  [[nodiscard]] Status CopyTiles(const CheckpointFile& base);
  /// Returns the leaf hashes of the blocks first..last, which must be in one tile.
  [[nodiscard]] Result<std::vector<Hash>> ReadLeaves(Slot first, Slot last) const;
  /// Adds up to one tile of missing hashes. Returns true if it should be called again at once.
  bool CatchUp();
  /// Checks the files against the ledger and `base` (may be null), and empties them if they are
  /// damaged or of another chain. Returns false if the tree is not usable yet.
  bool Validate(const CheckpointFile* base);
  /// Compares the ends of the upper levels with the base's. Returns nothing after a read error.
  [[nodiscard]] std::optional<bool> MatchesBase(const CheckpointFile& base) const;
  void WriteTiles();
  void FreeDroppedTiles();
  /// Checks the next few written tiles against their parents, and starts a rebuild after damage.
  void ScrubTiles();
  /// Logs the damage, and truncates the files to `valid_blocks`.
  void RebuildFrom(Slot valid_blocks);
  /// Truncates the files to at most `max_size` blocks. The next step validates the rest.
  void Reopen(Slot max_size);
  void LogProgress(const Progress& progress);
  /// Logs the message unless it repeats the previous error.
  void LogError(const std::string& message);
  /// Waits until `time` has passed or there is work. Returns false if the thread must stop.
  bool WaitForWork(std::chrono::steady_clock::duration time);

  const std::string path_;
  const Ledger* const ledger_;
  const LogCallback log_;
  const std::shared_ptr<const BaseFile> base_;
  mutable std::mutex mutex_;  // Guards the members down to stopping_.
  std::condition_variable changed_;
  HistoryFiles files_;
  chain::KeptTiles tiles_;
  Slot total_;
  bool is_validated_ = false;  // The files belong to this chain.
  bool is_behind_ = false;     // The background thread has blocks to add.
  bool stopping_ = false;
  // Only the background thread uses the members below.
  Slot adopted_base_ = 0;                               // The base from which tiles_ was read.
  Slot freed_base_ = 0;                                 // The base whose dropped tiles are holes.
  std::chrono::steady_clock::time_point next_copy_at_;  // The earliest time to copy the base.
  std::size_t scrub_level_ = 0;                         // ScrubTiles continues here.
  std::uint64_t scrub_tile_ = 0;
  std::optional<std::string> last_error_;
  std::chrono::steady_clock::time_point progress_logged_at_;
  bool has_logged_progress_ = false;
  std::thread thread_;
};

}  // namespace cairn::storage
