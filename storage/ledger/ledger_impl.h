#pragma once
// The implementation of the ledger: ledger_open.cc opens and judges it, ledger_commit.cc commits,
// ledger_base.cc moves the base, ledger.cc reads and checks, ledger_layout.cc keeps the tables from
// overlapping, and storage/migration converts the layouts of older releases.

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/worker.h"
#include "rocksdb/db.h"
#include "rocksdb/write_batch.h"
#include "storage/files/io_errors.h"
#include "storage/ledger/block_files.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/ledger.h"
#include "storage/ledger/reclaimer.h"
#include "storage/ledger/schema.h"
#include "storage/ledger/torn_tail.h"

namespace cairn::storage {

struct Ledger::Impl {
  /// The head and the holes after the commit of `kept_batch`.
  struct Staged {
    HeadRecord record;
    std::vector<replica::Hole> holes;
  };

  std::string directory;  // Absolute, like all paths here.
  std::string path;       // The database.
  std::string guard_path;
  std::shared_ptr<IoErrors> refusals = std::make_shared<IoErrors>();  // Since Open.
  rocksdb::Env* unwatched_env = nullptr;
  std::unique_ptr<rocksdb::Env> env;  // Declared before the database, which it must outlive.
  std::unique_ptr<rocksdb::DB> db;
  // In the order of LedgerFamilies. They must be destroyed before the database.
  std::vector<std::unique_ptr<rocksdb::ColumnFamilyHandle>> families;
  bool is_head_moved = false;      // The head in the default column family no longer counts.
  std::optional<Slot> old_repair;  // A repaired slot, if the memtable has no blocks near the tip.
  std::vector<TornTail> tails;     // The torn ends that this read-only ledger ignores.
  std::vector<std::string> torn;
  std::optional<Guard> guard;          // None if read-only.
  std::optional<GuardRecord> guarded;  // The guard's record at Open.
  HeadRecord record;                   // The last committed head.
  rocksdb::WriteBatch kept_batch;      // Of the last commit; the next one needs the same memory.
  bool is_logging = true;
  std::function<void(const Status&)> on_damage;
  mutable std::mutex holes_mutex;  // Check runs concurrently with Commit.
  std::vector<replica::Hole> holes;
  std::mutex damage_mutex;
  std::optional<Status> first_damage;
  // The durable base, for other threads. The database's filter shares it, and may be left open.
  std::shared_ptr<std::atomic<Slot>> base = std::make_shared<std::atomic<Slot>>(0);
  KeptBlocks kept;
  std::function<void(const Status&)> on_reclaim_failure;
  std::unique_ptr<Reclaimer> reclaimer;  // Null without a base, and if read-only.
  std::optional<Staged> begun;  // While it is set, `committer` owns `kept_batch` and `guard`.
  system::Worker committer;

  ~Impl();

  // ledger_open.cc
  Status OpenGuard(bool read_only);
  Status OpenDatabase(const Options& options, bool create);
  /// Opens the database read-only and checks everything before RocksDB may write. Opening it for
  /// writing replaces the log with tables and deletes unknown tables, but a refusal must leave the
  /// evidence as it is.
  Status Judge(const BlockPtr& genesis, const Options& options);
  /// Like Judge, but if the database can't be opened otherwise, ignores the end of a write that a
  /// power loss tore.
  Status JudgeWithoutTornTails(const BlockPtr& genesis, const Options& options);
  Status FinishCreation(const BlockPtr& genesis, const Options& options);
  Status LoadHead(bool* found);
  Status LoadHoles();
  Status CheckOwner(const Options& options) const;
  Status CheckGuard() const;
  Status CheckGenesis(const BlockPtr& genesis) const;
  Status CheckUndecided() const;
  Status CheckStrangers(const Options& options) const;

  // ledger_commit.cc
  /// Checks the write, and puts it into `kept_batch`.
  [[nodiscard]] Staged Stage(const replica::LedgerWrite& write);
  /// Makes the batch and the head durable. It leaves `record` as it is.
  void SyncOrStop(rocksdb::WriteBatch* batch, const HeadRecord& next, bool sync_guard);
  void Publish(Staged staged);
  void CommitOrStop(rocksdb::WriteBatch* batch, const HeadRecord& next, bool sync_guard);
  [[noreturn]] void Stop(const std::string& what, bool damage) const;
  [[noreturn]] void StopCommit(const rocksdb::Status& status) const;
  /// Puts the block at its slot.
  static void PutBlock(rocksdb::WriteBatch* batch, const Block& block);
  /// Returns the base's block if the repair shows that the undecided blocks above it do not descend
  /// from it; else null.
  [[nodiscard]] BlockPtr PutRepaired(rocksdb::WriteBatch* batch, const replica::LedgerWrite& write,
                                     std::vector<replica::Hole>* left);
  [[nodiscard]] Hash TipHashAfter(const replica::LedgerWrite& write) const;

  // ledger_base.cc
  [[nodiscard]] bool Pruned(Slot slot) const { return IsPruned(slot, *base); }
  [[nodiscard]] Status Compacted(Slot slot) const;
  [[nodiscard]] Result<BlockPtr> ReadKept(Slot slot) const;
  /// Returns true if the ledger already stores the block as decided.
  [[nodiscard]] bool CheckNewBase(const replica::LedgerWrite& write, const Block& block) const;
  /// Begins to give back the space below the base.
  void Reclaim();
  Status Reclaimed(const rocksdb::Status& status);

  // ledger_layout.cc
  [[nodiscard]] rocksdb::ColumnFamilyHandle* head_family() const {
    return (is_head_moved ? families.back() : families.front()).get();
  }
  /// Returns true if a table with both the repaired blocks and `slot` would overlap many tables.
  [[nodiscard]] bool RepairsFarFrom(const replica::LedgerWrite& write, Slot slot) const;
  /// Begins a new table if the write jumps between the tip and an old hole.
  void SeparateOldRepairs(const replica::LedgerWrite& write);
  rocksdb::Status Flush(const rocksdb::FlushOptions& options);
  void FlushOrStop(const rocksdb::FlushOptions& options);

  // storage/migration
  void MoveHead();
  using SlotsOfFiles = std::map<std::uint32_t, std::vector<Slot>>;
  /// Adds each slot whose record names a block file, in ascending order. Calls `tick` for every slot.
  Status FindLocations(SlotsOfFiles* files, const std::function<void()>& tick) const;
  Status MigrateFile(std::uint32_t file, const std::vector<Slot>& slots);

  // ledger.cc
  [[nodiscard]] std::vector<replica::Hole> Holes() const;
  /// Returns the error of a read outside the holes, and keeps it if it is the first damage.
  /// Compacted if the slot was pruned during the read.
  Status Met(Slot slot, Status problem);
  /// As Ledger::Check.
  [[nodiscard]] Checked CheckRange(Slot first, Slot last,
                                   const std::optional<Hash>& hash_of_last) const;
  [[nodiscard]] Result<BlockPtr> ReadBlock(Slot slot) const;
  [[nodiscard]] Result<BlockPtr> Decode(Slot slot, std::string_view bytes,
                                        std::shared_ptr<Block> spare = nullptr) const;
  [[nodiscard]] Status BlockFailure(Slot slot, const rocksdb::Status& status) const;
  [[nodiscard]] Status Damaged(Slot slot, const std::string& why) const;
};

/// The options of the ledger's database.
[[nodiscard]] rocksdb::Options LedgerOptions(const Ledger::Options& given, bool create);
/// Returns the column family of the head and the holes, given the options of the blocks.
[[nodiscard]] rocksdb::ColumnFamilyDescriptor HeadFamily(rocksdb::ColumnFamilyOptions options);
/// Returns the default column family, followed by the head's if the manifest in `path` lists it.
[[nodiscard]] std::vector<rocksdb::ColumnFamilyDescriptor> LedgerFamilies(
    const rocksdb::Options& options, const std::string& path);

}  // namespace cairn::storage
