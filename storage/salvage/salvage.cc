#include "storage/salvage/salvage.h"

#include <algorithm>
#include <optional>

#include "base/common/return_if_error.h"
#include "rocksdb/db.h"
#include "rocksdb/sst_file_writer.h"
#include "storage/files/db_out_ptr.h"
#include "storage/files/files.h"
#include "storage/files/quarantine.h"
#include "storage/files/rocks.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/ledger/ledger_impl.h"
#include "storage/ledger/salvage_mark.h"
#include "storage/salvage/chain_walk.h"

namespace cairn::storage {
namespace {

constexpr const char* kSalvagedLedgerDir = "ledger.salvaged";

Status SalvageWriteError(const std::string& path, const rocksdb::Status& status) {
  return Status::Other("could not write the salvaged ledger " + path + ": RocksDB says \"" +
                       status.ToString() +
                       "\". The damaged one is unchanged. A salvage needs about as much free space "
                       "as the ledger takes: free some on that disk, and start again.");
}

/// Builds the new ledger from the top of the chain down.
class SalvagedLedgerBuilder {
 public:
  SalvagedLedgerBuilder(std::string path, const Ledger::Options& options)
      : path_(std::move(path)),
        env_(NewMonitoredEnv(options.env, std::make_shared<IoErrors>())),
        options_(LedgerOptions(options, true)),
        table_bytes_(options.write_buffer_bytes) {
    options_.env = env_.get();
  }

  /// Requires: blocks come in descending order.
  Status Add(const BlockPtr& block) {
    pending_bytes_ += block->encoded.size();
    pending_.push_back(block);
    return pending_bytes_ < table_bytes_ ? Status::Ok() : WriteTable();
  }
  Status Finish(const HeadRecord& head, const std::vector<replica::Hole>& holes) {
    CAIRN_RETURN_IF_ERROR(WriteTable());
    std::unique_ptr<rocksdb::DB> db;
    rocksdb::Status status = rocksdb::DB::Open(options_, path_, DbOutPtr(&db));
    if (status.ok()) {
      rocksdb::IngestExternalFileOptions move;
      move.move_files = true;
      status = db->IngestExternalFile(tables_, move);
    }
    rocksdb::WriteBatch batch;
    if (status.ok()) {
      status = batch.Put(ToSlice(HeadKey()), EncodeHead(head));
    }
    if (status.ok() && !holes.empty()) {
      status = batch.Put(ToSlice(HolesKey()), EncodeHoles(holes));
    }
    rocksdb::WriteOptions synced;
    synced.sync = true;
    status = status.ok() ? db->Write(synced, &batch) : status;
    return status.ok() ? Status::Ok() : SalvageWriteError(path_, status);
  }

 private:
  Status WriteTable() {
    if (pending_.empty()) {
      return Status::Ok();
    }
    const std::string file = path_ + "/salvaged-" + std::to_string(tables_.size()) + ".table";
    rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), options_);
    rocksdb::Status status = writer.Open(file);
    for (auto block = pending_.rbegin(); status.ok() && block != pending_.rend(); ++block) {
      status = writer.Put(BlockKey((*block)->slot()),
                          static_cast<char>(kBlockRecordVersion) + (*block)->encoded);
    }
    status = status.ok() ? writer.Finish() : status;
    tables_.push_back(file);
    pending_.clear();
    pending_bytes_ = 0;
    return status.ok() ? Status::Ok() : SalvageWriteError(path_, status);
  }

  std::string path_;
  std::unique_ptr<rocksdb::Env> env_;  // Lets RocksDB ingest tables without hard links.
  rocksdb::Options options_;
  std::size_t table_bytes_;
  std::vector<BlockPtr> pending_;
  std::size_t pending_bytes_ = 0;
  std::vector<std::string> tables_;
};

/// Returns the newest readable head of this node and incarnation, or else sets `lost_head_reason`.
Result<std::optional<HeadRecord>> ChooseHead(const LedgerFragments& fragments,
                                             const std::string& ledger_dir, const BlockPtr& genesis,
                                             const Ledger::Options& options,
                                             std::string* lost_head_reason) {
  const HeadRecord* foreign_head = nullptr;
  for (const HeadRecord& head : fragments.heads()) {
    if (head.genesis == genesis->hash && head.node == options.node) {
      if (head.incarnation == options.incarnation) {
        return std::optional(head);
      }
      *lost_head_reason =
          "the ledger " + ledger_dir + " belongs to another incarnation of this directory";
    } else {
      foreign_head = &head;
    }
  }
  if (!lost_head_reason->empty()) {
    return std::optional<HeadRecord>();
  }
  if (foreign_head != nullptr) {
    return Status::Usage(
        "the ledger " + ledger_dir + " is that of node " + std::to_string(foreign_head->node) +
        " of the cluster with the genesis block " + foreign_head->genesis.Hex() + ", not of node " +
        std::to_string(options.node) + " of the one with the genesis block " + genesis->hash.Hex() +
        ". Put it back where it came from, and this node's own in its place.");
  }
  *lost_head_reason =
      "nothing in the ledger " + ledger_dir + " still records what this node has promised";
  return std::optional<HeadRecord>();
}

/// Returns true if the guard's copy is the newest head that the ledger ever had (see salvage.h).
bool GuardHasNewestHead(const GuardRecord& guard, const LedgerFragments& fragments) {
  if (!guard.copy) {
    return false;
  }
  const std::uint64_t readable = fragments.heads().empty() ? 0 : fragments.heads().front().commits;
  return (fragments.ends_with_one_bad_record() && guard.commits == readable + 1) ||
         (fragments.head_hidden_in_table() && guard.at_start && guard.commits > readable);
}

/// Returns the reason why `head` may not be the newest, or "" if it certainly is.
std::string DescribePossibleLoss(const std::string& directory, const HeadRecord& head,
                                 const Result<std::optional<GuardRecord>>& guard,
                                 bool lost_last_record) {
  const std::string ledger_dir = directory + "/ledger";
  if (!guard.ok()) {
    return guard.status().message();
  }
  if (!guard.value()) {
    return "the guard file " + directory + "/guard is gone, so it is unknown whether the ledger " +
           ledger_dir + " has lost data";
  }
  if (IsBehind({head.commits, head.head}, *guard.value())) {
    return "the ledger " + ledger_dir + " has lost data that it had synced: it is at " +
           Describe(head.commits, head.head) + ", but its guard " + directory +
           "/guard remembers " + Describe(guard->value().commits, guard->value().head);
  }
  if (lost_last_record) {
    return "the end of the log of the ledger " + ledger_dir +
           " can't be read, though it had been synced";
  }
  return {};
}

/// Returns the newest head that the ledger had. Sets `lost_head_reason` if that is uncertain.
Result<HeadRecord> FindNewestHead(const LedgerFragments& fragments, const std::string& directory,
                                  const BlockPtr& genesis, const Ledger::Options& options,
                                  std::string* lost_head_reason) {
  const Result<std::optional<GuardRecord>> guard = Guard::Read(directory + "/guard");
  if (!guard.ok() && guard.status().code() != Code::kIntegrity) {
    return guard.status();
  }
  const auto readable =
      ChooseHead(fragments, directory + "/ledger", genesis, options, lost_head_reason);
  CAIRN_RETURN_IF_ERROR(readable.status());
  if ((readable.value() || fragments.heads().empty()) && guard.ok() && guard.value() &&
      GuardHasNewestHead(*guard.value(), fragments)) {
    const HeadRecord& copy = *guard.value()->copy;
    if (copy.genesis == genesis->hash && copy.node == options.node &&
        copy.incarnation == options.incarnation) {
      lost_head_reason->clear();
      return copy;
    }
  }
  if (readable.value()) {
    *lost_head_reason =
        DescribePossibleLoss(directory, *readable.value(), guard, fragments.lost_last_record());
  }
  return readable->value_or(HeadRecord());
}

/// Merges the lifecycles of all heads with the same commit count into `record`. Repairs, a new era
/// and a new base change the lifecycle but not the count, so the chosen head may lack them.
void CompleteLifecycle(const LedgerFragments& fragments, const std::string& directory,
                       HeadRecord* record) {
  Lifecycle& lifecycle = record->lifecycle;
  std::vector<HeadRecord> heads = fragments.heads();
  if (const auto guard = Guard::Read(directory + "/guard");
      guard.ok() && guard.value() && guard.value()->copy &&
      guard.value()->copy->lifecycle.base > 0) {
    heads.push_back(*guard.value()->copy);
  }
  for (const HeadRecord& head : heads) {
    if (head.incarnation == record->incarnation && head.commits == record->commits) {
      lifecycle.version = std::max(lifecycle.version, head.lifecycle.version);
      lifecycle.era = lifecycle.era.IsZero() ? head.lifecycle.era : lifecycle.era;
      if (head.lifecycle.base > lifecycle.base) {
        lifecycle.base = head.lifecycle.base;
        lifecycle.digest = head.lifecycle.digest;
      }
    }
  }
}

Status InstallSalvagedLedger(const std::string& directory, const StepCallback& on_step,
                             std::string* quarantine_path) {
  const std::string salvaged_dir = directory + "/" + kSalvagedLedgerDir;
  on_step("name the salvaged ledger");
  CAIRN_RETURN_IF_ERROR(MoveDurably(directory + "/" + kSalvageBuildDir, salvaged_dir));
  const Result<bool> exists = Exists(directory + "/ledger");
  CAIRN_RETURN_IF_ERROR(exists.status());
  if (exists.value()) {
    on_step("move the damaged ledger");
    const Result<std::string> moved = MoveToQuarantine(directory, "ledger");
    CAIRN_RETURN_IF_ERROR(moved.status());
    *quarantine_path = moved.value();
  }
  on_step("put the salvaged ledger in its place");
  CAIRN_RETURN_IF_ERROR(MoveDurably(salvaged_dir, directory + "/ledger"));
  on_step("delete the mark");
  return DeleteDurably(directory + "/" + kSalvageMarkFile);
}

/// Like Salvage, but may leave a half-built ledger after an error.
Result<SalvageResult> TrySalvage(const std::string& directory, const BlockPtr& genesis,
                                 const Ledger::Options& options, const StepCallback& on_step) {
  const std::string ledger_dir = directory + "/ledger";
  const std::string build_dir = directory + "/" + kSalvageBuildDir;
  Result<LedgerFragments> opened = LedgerFragments::Open(ledger_dir, options.env);
  CAIRN_RETURN_IF_ERROR(opened.status());
  LedgerFragments fragments = std::move(opened).value();
  CAIRN_RETURN_IF_ERROR(fragments.CheckVersionSupported());
  SalvageResult result;
  const auto head =
      FindNewestHead(fragments, directory, genesis, options, &result.lost_head_reason);
  if (!head.ok() || !result.lost_head_reason.empty()) {
    return head.ok() ? Result<SalvageResult>(result) : Result<SalvageResult>(head.status());
  }
  HeadRecord record = head.value();
  CompleteLifecycle(fragments, directory, &record);
  on_step("build the salvaged ledger");
  for (const Status& status : {DeleteTree(build_dir), MakeDirectories(build_dir)}) {
    CAIRN_RETURN_IF_ERROR(status);
  }
  SalvagedLedgerBuilder builder(build_dir, options);
  ChainWalk walk(record, genesis, [&](Slot slot, const std::optional<Hash>& hash) {
    return fragments.Find(slot, hash);
  });
  while (BlockPtr block = walk.Next()) {
    record.lifecycle.version = std::max(record.lifecycle.version, RequiredVersion(*block));
    CAIRN_RETURN_IF_ERROR(builder.Add(block));
  }
  CAIRN_RETURN_IF_ERROR(fragments.CheckNoIoError());  // A missing block may still exist.
  if (walk.missing_blocks() > 0 && record.head.tip == 1 && record.head.decided == 0) {
    // Perhaps no other node has the block, and no cluster can form while this node waits for it.
    result.lost_head_reason =
        "the block of slot 1 in " + ledger_dir + ", which is not decided, can't be read";
    const Status deleted = DeleteTree(build_dir);
    return deleted.ok() ? Result<SalvageResult>(result) : Result<SalvageResult>(deleted);
  }
  result.holes = walk.holes();
  result.missing_blocks = walk.missing_blocks();
  result.decided = record.head.decided;
  for (const auto& [file, why] : fragments.damaged_files()) {
    result.damaged_files.push_back(file + " (" + why + ")");
  }
  CAIRN_RETURN_IF_ERROR(builder.Finish(record, result.holes));
  CAIRN_RETURN_IF_ERROR(SyncFiles(build_dir));
  CAIRN_RETURN_IF_ERROR(InstallSalvagedLedger(directory, on_step, &result.quarantine_path));
  return result;
}

}  // namespace

Result<SalvageResult> Salvage(const std::string& directory, const BlockPtr& genesis,
                              const Ledger::Options& options, const StepCallback& on_step) {
  Result<SalvageResult> result = TrySalvage(directory, genesis, options, on_step);
  if (!result.ok()) {
    (void)DeleteTree(directory + "/" + kSalvageBuildDir);  // It may have filled the disk.
  }
  return result;
}

Status FinishSalvage(const std::string& directory) {
  const std::string salvaged_dir = directory + "/" + kSalvagedLedgerDir;
  CAIRN_RETURN_IF_ERROR(DeleteTree(directory + "/" + kSalvageBuildDir));
  const Result<bool> complete = Exists(salvaged_dir);
  const Result<bool> has_ledger = Exists(directory + "/ledger");
  for (const auto& exists : {complete, has_ledger}) {
    CAIRN_RETURN_IF_ERROR(exists.status());
  }
  if (!complete.value()) {
    return Status::Ok();
  }
  return has_ledger.value() ? DeleteTree(salvaged_dir)
                            : MoveDurably(salvaged_dir, directory + "/ledger");
}

}  // namespace cairn::storage
