#pragma once
// The ledger: promise, accepted ballot and blocks, in RocksDB. It is the truth. Every commit is one
// synced WriteBatch; schema.h defines keys and records. A failed commit ends the process (R6).
//
// The steps of a commit, and the state that a crash after each step leaves:
//
//   1 write and sync the batch (blocks, head)            ledger ahead of the guard: normal
//   2 write the guard, synced if a promise rests on it   both equal, or as after step 1
//   3 Commit returns: only now may messages leave that rest on it
//
// So a guard that is ahead of its ledger has one meaning: the ledger lost synced data. Open then
// refuses, because a node that has forgotten must not vote (R7).
//
// Blocks may be missing: the other nodes send them again, and their hashes show that they are the
// same. Such holes are part of the ledger, which records their slots and the hash of their last
// block.
//
// A ledger may have a base: a decided slot whose checkpoint file takes the place of the blocks below
// it. The ledger then holds genesis and the blocks from the base on; the slots between them are
// pruned. One commit moves the base, and a thread gives the space back afterwards (reclaimer.h).
//
// Creation is a commit like any other (genesis and a first head, commit 1, guard synced). If it is
// interrupted, it leaves no guard and at most commit 1, and the next Open finishes it.

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"
#include "base/common/version.h"
#include "core/replica/effects.h"

namespace rocksdb {
class Env;
}

namespace cairn::storage {

class Ledger {
 public:
  struct Options {
    rocksdb::Env* env = nullptr;  ///< Null: the real one. Tests pass one that loses data or fails.
    bool read_only = false;       ///< For verify: changes nothing.
    /// For verify, with read_only: opens a ledger that Open would refuse because of its blocks, its
    /// guard or its owner, as long as it has a head.
    bool unjudged = false;
    /// The node that must own the ledger; 0 (only with read_only): any node.
    NodeId node = 0;
    Incarnation incarnation = 0;
    /// New data is kept in memory, besides the log, up to this size; then it becomes a table.
    std::size_t write_buffer_bytes = std::size_t{32} << 20;
    /// Called when a commit meets damage; the next start salvages. Must not return: the process is
    /// stopped if it does. Null: StopNow.
    std::function<void(const Status&)> on_damage = {};
    Hash era = {};  ///< Of a ledger that Open creates. An existing ledger keeps its own.
    /// Called on the ledger's own thread if the space of pruned blocks can't be given back. The next
    /// base or the next start tries again.
    std::function<void(const Status&)> on_reclaim_failure = {};
  };
  /// Returns a verified block that the base's file keeps. NotFound if the file has none for the slot.
  using KeptBlocks = std::function<Result<BlockPtr>(Slot slot)>;

  /// Opens `directory`/ledger and `directory`/guard. Creates them (with `genesis` at slot 0) if the
  /// directory holds neither. With read_only, `genesis` may be null: then any genesis block is
  /// accepted.
  ///
  /// Integrity, naming the file, if the ledger is damaged, is behind its guard (both heads are
  /// named), belongs to another incarnation of its directory, or if an undecided block or the tip
  /// does not match the hash that the head names. open_or_salvage.h handles all of these. Usage if
  /// the ledger belongs to another node, begins with another genesis block or has another format
  /// version; NotFound if read_only and there is none; Other for all errors of the environment
  /// (files.h). All checks run before anything is written: a refused directory is left as it was.
  ///
  /// With read_only, the end of a write that a power loss tore is ignored (torn_tail.h): the caller
  /// reads what the node itself reads at its next start.
  static Result<std::unique_ptr<Ledger>> Open(const std::string& directory, const BlockPtr& genesis,
                                              const Options& options);
  ~Ledger();
  Ledger(const Ledger&) = delete;
  Ledger& operator=(const Ledger&) = delete;

  /// The head as last committed.
  [[nodiscard]] const replica::LedgerHead& head() const;
  [[nodiscard]] const Hash& tip_hash() const;
  /// The greatest cluster version that a block of this ledger has ever needed, decided or not.
  [[nodiscard]] ClusterVersion version() const;
  /// The hash of the block of the last restore or recovery; zeros: there was none.
  [[nodiscard]] const Hash& era() const;
  /// The slot of the base; 0: nothing is pruned. May be called from any thread.
  [[nodiscard]] Slot base() const;
  /// The digest of the base's checkpoint.
  [[nodiscard]] const Hash& base_digest() const;
  /// The number of commits over all incarnations of the directory, including its creation. Those that
  /// only fill holes or move the base do not count.
  [[nodiscard]] std::uint64_t commits() const;
  /// The blocks that this ledger has lost: ascending, not adjacent, durable. A salvage
  /// finds them (salvage.h), and Commit fills them. May be called from any thread.
  [[nodiscard]] std::vector<replica::Hole> holes() const;
  /// The first damage that any read has met outside the holes, on any thread. A running node salvages its
  /// ledger when there is one (node/health/scrub.h), so no reader has to report it.
  [[nodiscard]] std::optional<Status> damage() const;
  /// For read_only: one sentence for each torn end that was ignored.
  [[nodiscard]] const std::vector<std::string>& torn() const;

  /// Writes one synced batch with the blocks and the head, deletes the blocks above head.tip, and
  /// puts `repaired` into its holes; then writes the guard. On return all of it is durable (the
  /// guard only if write.promise). Does nothing unless write.needed. On any error the process ends
  /// (StopNow); if the error was damage, the next start salvages. Requires: promised, accepted and
  /// decided don't decrease; accepted <= promised; there is no gap below the tip; the lowest new
  /// block links to the old tip if it is above it; a repaired block is already there, or is the
  /// highest missing one of its hole.
  ///
  /// With write.base this is the commit of an install. Blocks above the base stay up to head.tip, and
  /// must descend from it. Only undecided ones that a hole separates from the base may turn out not to:
  /// the repair that closes the hole then cuts the tip back to the base.
  void Commit(const replica::LedgerWrite& write);
  /// Like Commit, but the ledger's own thread writes and syncs, and then calls `on_synced`. Until FinishCommit
  /// the ledger shows the old head, and may be read. Requires: write.only_appends.
  void BeginCommit(const replica::LedgerWrite& write, std::function<void()> on_synced);
  /// Waits for the commit that was begun, if any, and makes it visible. Every other write does this first.
  void FinishCommit();

  /// Prunes the blocks below `slot` in one commit, and strikes out the holes among them. It is durable
  /// on return; on any error the process ends. Requires: base() < slot <= head().decided; the slot is in
  /// no hole; version() is 2 or later; the checkpoint file with that digest is durable.
  void MoveBase(Slot slot, const Hash& digest);
  /// Tells Read where the pruned blocks are that the base's file keeps. Call it again when the base has
  /// moved. If the base's own block is lost and the file has it, this puts it back.
  void SetKeptBlocks(KeptBlocks kept);
  /// Waits until the space of the pruned blocks is given back, which every new base and every Open
  /// start in the background. Returns the error of the last attempt.
  Status AwaitReclaim();
  /// Whether AwaitReclaim would wait.
  [[nodiscard]] bool IsReclaiming() const;
  /// Returns the number of tables of blocks in RocksDB's level 0.
  [[nodiscard]] int LevelZeroTables() const;
  /// Whether two memtables wait for their flush. The caller should then add no blocks: they would take
  /// more memory, and RocksDB would finally stall a commit. Stops the process if that flush has failed.
  [[nodiscard]] bool IsFlushBehind() const;

  /// Gives this ledger a new incarnation (R7): the blocks stay where they are, and all promises and
  /// accepted ballots are cleared. The ledger and the guard are durable on return; on any error the
  /// process ends. A crash in between leaves a ledger that is judged as belonging to another
  /// incarnation.
  void BeginAnew(Incarnation incarnation);

  /// Moves all blocks from the block files of an older release into RocksDB, and deletes these files.
  /// `progress` gets the number of finished files, and is not called if there are no files. After an error
  /// or a crash nothing is lost, and the next call continues. Returns kIntegrity if a block or a table is
  /// damaged: then a salvage completes the migration.
  Status MigrateBlockFiles(const std::function<void(std::size_t done, std::size_t all)>& progress);

  /// Gives the head its own column family, unless it has one, so that RocksDB never rewrites blocks.
  /// Releases up to 0.4 can't open the result. It is durable on return; on any error the process ends.
  void MoveHead();

  /// Records the era. It is durable on return; on any error the process ends. Like a repair, this does
  /// not count as a commit.
  void SetEra(const Hash& era);

  /// Turns RocksDB's log off or on, for a new directory that a crash discards. Commits without the log
  /// become durable only when it is turned on again. On any error the process ends.
  void SetLogging(bool is_logging);

  /// Writes all commits to tables, so that no log is needed. Requires: no commit follows.
  Status FlushForStop();

  /// The block at the slot, decoded and verified. NotFound above the tip; Integrity (naming slot
  /// and file) if the block is missing, does not verify or belongs to another slot; Other if the
  /// disk can't be read. A pruned block comes from SetKeptBlocks, whose errors are not damage of the
  /// ledger; Compacted if it is not kept. All other reads answer Compacted for every pruned slot.
  [[nodiscard]] Result<BlockPtr> Read(Slot slot) const;
  /// Like Read, for a slot that is decided and durable. It may be called from any thread while another
  /// one commits.
  [[nodiscard]] Result<BlockPtr> ReadDecided(Slot slot) const;
  /// The blocks from..to (inclusive, `to` limited to the tip): at least one, up to the limits, each
  /// verified and linked to the one before it in the range. NotFound if `from` is above `to` or the
  /// tip. The range ends before the first damaged or missing block; if that is the very first
  /// block, its error is returned. Reuses blocks of `spares`, which nobody else may need any more
  /// (chain::DecodeBlock).
  [[nodiscard]] Result<std::vector<BlockPtr>> ReadRange(
      Slot from, Slot to, std::size_t max_blocks, std::size_t max_bytes,
      std::vector<std::shared_ptr<Block>>* spares = nullptr) const;

  /// Like ReadRange, for a reader that verifies the blocks itself: each one as u32 length and its encoded
  /// form. A block is checked by RocksDB's checksum only, and is not decoded.
  [[nodiscard]] Result<std::string> ReadEncoded(Slot from, Slot to, std::size_t max_blocks,
                                                std::size_t max_bytes) const;

  /// Like ReadRange, but keeps the upper end of the range if not all of it fits or can be read: a peer
  /// fills a hole from the top down. The errors are those of the block at `to`.
  [[nodiscard]] Result<std::vector<BlockPtr>> ReadUpperEnd(Slot from, Slot to,
                                                           std::size_t max_blocks,
                                                           std::size_t max_bytes) const;

  /// Returns a block in its encoded form. The caller must verify the bytes. Integrity if they are not
  /// there; Other if the disk can't be read.
  [[nodiscard]] Result<std::string> ReadUnverified(Slot slot) const;

  /// The hashes of the blocks first..last, of which only the headers are read; each is checked by
  /// the one above it. Errors are those of Read. For decided slots, this may be called from any
  /// thread while another one commits.
  [[nodiscard]] Result<std::vector<Hash>> HashesOf(Slot first, Slot last) const;

  /// What Check found of slots first..last.
  struct Checked {
    std::uint64_t blocks = 0;  ///< The number of blocks that verify.
    std::uint64_t bytes = 0;   ///< The size of these blocks.
    /// The hash that the block at first - 1 must have, if the block at `first` verifies.
    std::optional<Hash> below;
    std::optional<Slot> highest_bad;  ///< Empty if all blocks verify.
    std::optional<Slot> lowest_bad;
    Status problem;  ///< The error of the highest bad block. Other: a read failed.
  };
  /// Reads the blocks from `last` down to `first` and verifies each: by itself, and by the hash
  /// that the block above it names. The caller gives the hash for `last`, if it knows it. Known
  /// holes and pruned slots are skipped. For decided slots, this may be called from any thread while
  /// another one commits. It drops RocksDB's cached blocks first.
  [[nodiscard]] Checked Check(Slot first, Slot last, const std::optional<Hash>& hash_of_last) const;
  /// Verifies the index and footer of each table file. Check can't, because RocksDB keeps them in
  /// memory. Calls `proceed` after each file, and stops if it returns false. For any thread.
  [[nodiscard]] Status VerifyIndexes(const std::function<bool()>& proceed) const;

 private:
  struct Impl;
  explicit Ledger(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// The hole that contains the slot, or null.
[[nodiscard]] const replica::Hole* HoleAt(const std::vector<replica::Hole>& holes, Slot slot);

/// Whether `directory` holds a guard, or a ledger with a log or a table (or one that a salvage was
/// about to install). If so, its incarnation may have sent messages. Other if this can't be
/// determined.
Result<bool> HoldsLedger(const std::string& directory);

}  // namespace cairn::storage
