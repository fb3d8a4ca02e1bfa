#pragma once
// The history tree of a node's chain (core/chain/history_tree.h), in the directory history/, and the
// signed heads that proofs will need for ever, in history/heads/.
//
// The event loop adds each block that it applies; that costs two hashes and touches no file. A
// thread writes whole tiles now and then, and checks written ones. It also reads from the ledger what the tree lacks: the
// newest blocks after each start, or the whole chain if history/ is missing, damaged or of another
// chain. Until the tree is whole, the node signs and proves nothing, and does everything else. What the
// tree lacks of the blocks up to a base comes from the base's file. It keeps the tiles that this file
// keeps (core/chain/kept_tiles.h), and gives the space of the others back.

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

/// Copies the kept heads of one data directory into another one that is new.
[[nodiscard]] Status CopyHeads(const std::string& from, const std::string& to);
/// Stores a kept head of that size in a data directory that is new.
[[nodiscard]] Status PutHead(const std::string& directory, Slot size, const std::string& note);

class HistoryStore {
 public:
  /// Receives a sentence for a person, from the thread.
  using Say = std::function<void(const std::string&)>;

  /// Opens `directory`/history, for a chain whose blocks up to `decided` are decided and on the
  /// disk. `ledger` must outlive it. Other if the files can't be used. `base`: null if the ledger has none.
  static Result<std::unique_ptr<HistoryStore>> Open(const std::string& directory,
                                                    const Ledger* ledger, Slot decided, Say say,
                                                    std::shared_ptr<const BaseFile> base = nullptr);
  ~HistoryStore();
  HistoryStore(const HistoryStore&) = delete;
  HistoryStore& operator=(const HistoryStore&) = delete;

  /// The block at `slot` is decided and on the disk. Call it for each slot, in order.
  void Add(Slot slot, const Hash& block);

  struct Progress {
    Slot size = 0;  ///< The number of blocks, from block 0 on, that the tree covers.
    Slot all = 0;   ///< The number that are decided.
    [[nodiscard]] bool whole() const { return size == all; }
  };
  [[nodiscard]] Progress progress() const;
  /// The root over the first `size` blocks. Nothing if the tree does not cover them yet.
  [[nodiscard]] std::optional<Hash> RootAt(Slot size) const;
  /// For proofs (core/chain/merkle_path.h). Nothing for what the tree does not cover yet, for what is
  /// dropped, and for what is damaged: the thread makes that again.
  [[nodiscard]] chain::SubtreeRoot Subtrees() const;
  /// For a checkpoint, on any thread: the entries of the levels, under the same conditions.
  [[nodiscard]] chain::ReadLevel Levels() const;
  /// What is not dropped. It follows a new base within a second.
  [[nodiscard]] chain::KeptTiles tiles() const;

  /// Stores the note of a head of this size durably.
  [[nodiscard]] Status KeepHead(Slot size, const std::string& note) const;
  /// All notes that were kept, in the order of their sizes.
  [[nodiscard]] Result<std::vector<std::string>> KeptHeads() const;
  /// Returns the sizes in the names of the files of kept heads, ascending.
  [[nodiscard]] Result<std::vector<Slot>> KeptSizes() const;
  /// Returns the content of one of these files.
  [[nodiscard]] Result<std::string> ReadHead(Slot size) const;
  /// Deletes one of these files durably.
  [[nodiscard]] Status DeleteHead(Slot size) const;

 private:
  HistoryStore(std::string path, HistoryFiles files, const Ledger* ledger, Slot decided, Say say,
               std::shared_ptr<const BaseFile> base);
  /// As chain::ReadLevel. Requires: the lock is held, and the tree covers the entries.
  [[nodiscard]] std::vector<Hash> ReadKept(std::size_t level, std::uint64_t first,
                                           std::size_t count) const;
  void Run();
  /// Takes the kept tiles of a new base, and its hashes if the tree lacks a whole tile of them.
  [[nodiscard]] Status Follow(const CheckpointFile& base);
  /// Replaces the files by the tiles of the base.
  [[nodiscard]] Status CopyTiles(const CheckpointFile& base);
  /// The entries of level 0 for the blocks first..last, which lie in one tile.
  [[nodiscard]] Result<std::vector<Hash>> LeavesOf(Slot first, Slot last) const;
  /// True if there is more to do at once.
  bool CatchUp();
  /// Compares the newest tile with the ledger, and begins again if it is of another chain. False if the
  /// tree is not usable yet. `base` may be null.
  bool Compare(const CheckpointFile* base);
  /// Whether the upper levels end as those of the base do; nothing if that can't be read.
  [[nodiscard]] std::optional<bool> EndsLike(const CheckpointFile& base) const;
  void WriteTiles();
  void FreeDroppedTiles();
  /// Compares some written tiles with the entries above them, and has what is damaged made again.
  void CheckTiles();
  /// Says that the files are damaged behind so many blocks, and cuts them off there.
  void MakeAgain(Slot sound);
  /// Cuts the files off behind so many blocks. The next step compares what is left.
  void Reopen(Slot most);
  void SayProgress(const Progress& progress);
  /// Says a sentence, unless it was the last complaint.
  void Complain(const std::string& sentence);
  /// False: the thread must end.
  bool Pause(std::chrono::steady_clock::duration time);

  const std::string path_;
  const Ledger* const ledger_;
  const Say say_;
  const std::shared_ptr<const BaseFile> base_;
  mutable std::mutex mutex_;  // for what follows
  std::condition_variable changed_;
  HistoryFiles files_;
  chain::KeptTiles tiles_;
  Slot all_;
  bool compared_ = false;  // the files are those of this chain
  bool behind_ = false;    // a block came that the thread must add
  bool leave_ = false;
  // Of the thread.
  Slot followed_ = 0;                              // the base that tiles_ is from
  Slot freed_ = 0;                                 // the base whose dropped tiles are holes
  std::chrono::steady_clock::time_point copy_at_;  // the earliest next copy of the base
  std::size_t level_ = 0;                          // the next tile that CheckTiles looks at
  std::uint64_t tile_ = 0;
  std::optional<std::string> trouble_;  // the last complaint
  std::chrono::steady_clock::time_point said_at_;
  bool told_ = false;
  std::thread thread_;
};

}  // namespace cairn::storage
