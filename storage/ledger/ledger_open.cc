#include <algorithm>
#include <set>

#include "base/common/roster.h"
#include "rocksdb/env.h"
#include "storage/files/compaction_space.h"
#include "storage/files/db_out_ptr.h"
#include "storage/files/files.h"
#include "storage/files/rocks.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/ledger/ledger_impl.h"
#include "storage/ledger/mixed_files.h"
#include "storage/ledger/preallocated_log.h"

namespace cairn::storage {
namespace {

Status NoLedger(const std::string& directory) {
  return Status::NotFound("there is no ledger in " + directory +
                          ". Name a directory that a server has made.");
}

/// Tables in the directory that the database does not reference.
Result<std::vector<std::string>> Strangers(rocksdb::DB* db, const std::string& path) {
  std::vector<rocksdb::LiveFileMetaData> live;
  db->GetLiveFilesMetaData(&live);
  std::set<std::string> known;
  for (const rocksdb::LiveFileMetaData& file : live) {
    known.insert(file.name.substr(file.name.rfind('/') + 1));
  }
  Result<std::vector<std::string>> tables = ListFiles(path, ".sst");
  if (!tables.ok()) {
    return tables;
  }
  std::vector<std::string> strangers = std::move(tables).value();
  std::erase_if(strangers, [&known](const std::string& name) { return known.contains(name); });
  return strangers;
}

std::string OwnerText(NodeId node, Incarnation incarnation) {
  return "node " + std::to_string(node) + " in incarnation " + FormatIncarnation(incarnation);
}

}  // namespace

Status Ledger::Impl::OpenGuard(bool read_only) {
  if (read_only) {
    Result<std::optional<GuardRecord>> read = Guard::Read(guard_path);
    if (!read.ok()) {
      return read.status();
    }
    guarded = read.value();
    return Status::Ok();
  }
  Result<Guard> opened = Guard::Open(guard_path);
  if (!opened.ok()) {
    return opened.status();
  }
  guard.emplace(std::move(opened).value());
  guarded = guard->last();
  return Status::Ok();
}

Status Ledger::Impl::OpenDatabase(const Options& options, bool create) {
  families.clear();
  db.reset();
  const Result<bool> exists = Exists(path + "/CURRENT");
  if (!exists.ok()) {
    return exists.status();
  }
  if (!create && !exists.value()) {
    return Status::Integrity(
        "the ledger " + path + " is gone or damaged: " +
        (guarded ? "its guard remembers " + Describe(guarded->commits, guarded->head) + ", but "
                 : std::string()) +
        "there is no file " + path + "/CURRENT.");
  }
  if (create) {
    if (Status made = MakeDirectories(path); !made.ok()) {
      return made;
    }
  }
  rocksdb::Options chosen = LedgerOptions(options, create);
  unwatched_env = chosen.env;
  refusals = std::make_shared<IoErrors>();
  std::shared_ptr<rocksdb::FileSystem> files =
      std::make_shared<MonitoredFileSystem>(chosen.env->GetFileSystem(), refusals);
  if (!options.read_only) {
    // If a new table waited in the page cache, the next sync of the log would write it out and take
    // longer.
    chosen.use_direct_io_for_flush_and_compaction = WritesDirectly(path);
    files = std::make_shared<PreallocatedLogs>(files);
    chosen.compaction_filter_factory = Reclaimer::NewFilterFactory(base);
  } else if (!tails.empty()) {
    files = std::make_shared<WithoutTornTails>(files, tails);
  }
  env = rocksdb::NewCompositeEnv(files);
  chosen.env = env.get();
  if (!options.read_only) {
    env = LimitCompactions(std::move(env), path, options.env == nullptr, &chosen);
    refusals->ExitOnWriteError("could not open " + path + ": ");
  }
  // Every existing ledger is first opened read-only.
  LogOrderCheck order(directory, guarded);
  chosen.wal_filter = options.read_only ? &order : nullptr;
  const auto wanted = LedgerFamilies(chosen, path);
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  const rocksdb::Status status =
      options.read_only
          ? rocksdb::DB::OpenForReadOnly(chosen, path, wanted, &handles, DbOutPtr(&db))
          : rocksdb::DB::Open(chosen, path, wanted, &handles, DbOutPtr(&db));
  families = decltype(families)(handles.begin(), handles.end());
  is_head_moved = order.has_seen_moved_head();
  refusals->ExitOnWriteError({});
  if (!order.status().ok()) {
    return order.status();
  }
  return status.ok() && !refusals->first() ? Status::Ok()
                                           : OpenFailure(path, status, *refusals, {});
}

Status Ledger::Impl::LoadHead(bool* found) {
  std::string bytes;
  rocksdb::Status status = rocksdb::Status::NotFound();
  if (families.size() > 1) {
    status = db->Get({}, families.back().get(), ToSlice(HeadKey()), &bytes);
  }
  if (status.IsNotFound()) {
    status = db->Get({}, ToSlice(HeadKey()), &bytes);
    // RocksDB silently skips the logged writes of a column family that its manifest has lost.
    if (is_head_moved || bytes == MovedHeadMarker()) {
      return Status::Integrity("the ledger " + path + " has lost the column family of its head.");
    }
  } else {
    is_head_moved = true;
  }
  *found = status.ok();
  if (status.IsNotFound()) {
    return Status::Ok();
  }
  if (!status.ok()) {
    return OpenFailure(path, status, *refusals, {});
  }
  Result<HeadRecord> decoded = DecodeHead(bytes);
  if (!decoded.ok()) {
    return {decoded.status().code(),
            "the ledger " + path + " is not usable: " + decoded.status().message() +
                (decoded.status().code() == Code::kUsage
                     ? ". Start the program that wrote it, or name another directory."
                     : ".")};
  }
  record = decoded.value();
  *base = record.lifecycle.base;
  return LoadHoles();
}

Status Ledger::Impl::LoadHoles() {
  std::string bytes;
  const rocksdb::Status status = db->Get({}, head_family(), ToSlice(HolesKey()), &bytes);
  if (status.IsNotFound()) {
    holes.clear();
    return Status::Ok();
  }
  if (!status.ok()) {
    return OpenFailure(path, status, *refusals, {});
  }
  Result<std::vector<replica::Hole>> decoded = DecodeHoles(bytes);
  if (!decoded.ok()) {
    return {decoded.status().code(),
            "the ledger " + path + " is not usable: " + decoded.status().message() + "."};
  }
  holes = std::move(decoded).value();
  if (!holes.empty() && holes.front().first < record.lifecycle.base) {
    return Status::Integrity("the ledger " + path + " names a hole below its base.");
  }
  return holes.empty() || holes.back().last <= record.head.tip
             ? Status::Ok()
             : Status::Integrity("the ledger " + path + " names a hole above its tip.");
}

Status Ledger::Impl::FinishCreation(const BlockPtr& genesis, const Options& options) {
  rocksdb::WriteBatch batch;
  PutBlock(&batch, *genesis);
  HeadRecord first;
  first.genesis = genesis->hash;
  first.node = options.node;
  first.incarnation = options.incarnation;
  first.commits = 1;
  first.tip_hash = genesis->hash;
  first.lifecycle.era = options.era;
  CommitOrStop(&batch, first, true);
  return SyncDirectory(directory);
}

Status Ledger::Impl::CheckOwner(const Options& options) const {
  if (options.node == 0 || record.node == 0) {
    return Status::Ok();
  }
  if (record.node != options.node) {
    return Status::Usage("the ledger " + path + " is that of " +
                         OwnerText(record.node, record.incarnation) + ", not of node " +
                         std::to_string(options.node) +
                         ". Put it back where it came from, and this node's own in its place.");
  }
  if (record.incarnation != options.incarnation) {
    return Status::Integrity(
        "the ledger " + path + " belongs to another incarnation of this directory: it names " +
        OwnerText(record.node, record.incarnation) + ", and the identity beside it names " +
        FormatIncarnation(options.incarnation) + ".");
  }
  return Status::Ok();
}

Status Ledger::Impl::CheckGuard() const {
  const replica::LedgerHead& head = record.head;
  if (!guarded.has_value()) {
    // The guard is synced before the creation ends, so only commit 1 can lack a guard.
    return record.commits <= 1
               ? Status::Ok()
               : Status::Integrity("the guard file " + guard_path + " is gone, though the ledger " +
                                   path + " is at " + Describe(record.commits, head) +
                                   ", so it is unknown whether the ledger has lost data.");
  }
  if (!IsBehind({record.commits, head}, *guarded)) {
    // A new base alone does not count as a commit, and the blocks below it may be gone.
    const Slot moved = guarded->copy ? guarded->copy->lifecycle.base : 0;
    return moved <= record.lifecycle.base
               ? Status::Ok()
               : Status::Integrity("the ledger " + path +
                                   " has lost the record of its base: its guard " + guard_path +
                                   " remembers the base " + std::to_string(moved) + ".");
  }
  return Status::Integrity("the ledger " + path + " has lost data that it had synced: it is at " +
                           Describe(record.commits, head) + ", but its guard " + guard_path +
                           " remembers " + Describe(guarded->commits, guarded->head) + ".");
}

Status Ledger::Impl::CheckGenesis(const BlockPtr& genesis) const {
  Result<BlockPtr> stored = ReadBlock(0);
  if (!stored.ok()) {
    return stored.status();
  }
  if (stored.value()->hash != record.genesis) {
    return Damaged(0, "its hash " + stored.value()->hash.Hex() + " is not the one in the head, " +
                          record.genesis.Hex());
  }
  if (genesis != nullptr && genesis->hash != record.genesis) {
    return Status::Usage(
        "the ledger " + path + " begins with the genesis block " + record.genesis.Hex() +
        ", but the cluster file makes the genesis block " + genesis->hash.Hex() +
        ": the cluster file differs (name, nodes or parameters) from the one that this directory "
        "was made with. Start the node with that file, or name another directory with --data.");
  }
  return Status::Ok();
}

Status Ledger::Impl::CheckUndecided() const {
  const Slot tip = record.head.tip;
  Hash expected = record.tip_hash;
  // Also check the tip if it is decided, because the next block will link to it.
  for (Slot slot = tip; slot > record.head.decided || slot == tip; --slot) {
    if (HoleAt(holes, slot) != nullptr) {
      return Status::Ok();
    }
    Result<BlockPtr> block = ReadBlock(slot);
    if (!block.ok()) {
      return block.status();
    }
    if (block.value()->hash != expected) {
      return Damaged(slot, "its hash is " + block.value()->hash.Hex() + ", but the chain expects " +
                               expected.Hex());
    }
    expected = block.value()->header.parent;
    if (slot == 0) {
      break;
    }
  }
  return Status::Ok();
}

Status Ledger::Impl::CheckStrangers(const Options& options) const {
  const Result<std::vector<std::string>> strangers = Strangers(db.get(), path);
  if (!strangers.ok()) {
    return strangers.status();
  }
  // A crash in a compaction leaves such tables, and so does a truncated manifest. In the latter case
  // they hold data that exists nowhere else, and RocksDB deletes them as soon as it may write.
  for (const std::string& name : strangers.value()) {
    const Result<std::optional<TableSummary>> read =
        ReadTableSummary(path + "/" + name, options.env);
    if (!read.ok()) {
      return read.status();
    }
    const std::optional<TableSummary>& facts = read.value();
    if (!facts) {
      continue;  // The table is only half written.
    }
    if (facts->head && facts->head->incarnation == record.incarnation &&
        facts->head->commits > record.commits) {
      return Status::Integrity("the ledger " + path + " no longer lists its newest table " + name +
                               ", which remembers " +
                               Describe(facts->head->commits, facts->head->head) + ".");
    }
    const Slot last = std::min(facts->last, record.head.tip);
    if (facts->first <= last) {
      if (Checked checked = CheckRange(facts->first, last, {}); checked.highest_bad) {
        return checked.problem;
      }
    }
  }
  return Status::Ok();
}

Status Ledger::Impl::Judge(const BlockPtr& genesis, const Options& options) {
  Options look = options;
  look.read_only = true;
  if (Status status = OpenDatabase(look, false); !status.ok()) {
    return status;
  }
  bool found = false;
  if (Status status = LoadHead(&found); !status.ok()) {
    return status;
  }
  if (!found && !guarded.has_value()) {
    return options.read_only ? NoLedger(directory) : Status::Ok();  // Creation was interrupted.
  }
  if (options.unjudged) {
    return Status::Ok();
  }
  Status status = CheckOwner(options);
  status = status.ok() ? CheckGuard() : status;
  status = status.ok() ? CheckGenesis(genesis) : status;
  status = status.ok() ? CheckUndecided() : status;
  return status.ok() && !options.read_only ? CheckStrangers(options) : status;
}

Status Ledger::Impl::JudgeWithoutTornTails(const BlockPtr& genesis, const Options& options) {
  Status status = Judge(genesis, options);
  if (status.code() != Code::kIntegrity) {
    return status;
  }
  Result<std::vector<TornTail>> found = FindTornTails(path);
  if (!found.ok() || found->empty()) {
    return found.ok() ? status : found.status();
  }
  tails = std::move(found).value();
  status = Judge(genesis, options);
  if (guarded && IsBehind({record.commits, record.head}, *guarded)) {
    return status;  // The write was synced, so it has rotted and is not torn.
  }
  for (const TornTail& tail : tails) {
    torn.push_back(DescribeTornTail(path + "/" + tail.name, tail) +
                   "; they are ignored, and the next start moves them away");
  }
  return status;
}

Result<std::unique_ptr<Ledger>> Ledger::Open(const std::string& directory, const BlockPtr& genesis,
                                             const Options& options) {
  CAIRN_CHECK(options.read_only || (genesis != nullptr && options.node != 0),
              "a ledger is opened with its genesis block and its owner");
  auto impl = std::make_unique<Impl>();
  impl->directory = AbsolutePath(directory);
  impl->on_damage = options.on_damage;
  impl->on_reclaim_failure = options.on_reclaim_failure;
  impl->path = impl->directory + "/ledger";
  impl->guard_path = impl->directory + "/guard";
  Status status = CheckNotMixed(impl->directory);
  status = status.ok() ? impl->OpenGuard(options.read_only) : status;
  if (!status.ok()) {
    return status;
  }
  const Result<bool> holds = HoldsLedger(impl->directory);
  if (!holds.ok()) {
    return holds.status();
  }
  const bool create = !holds.value();
  if (create && options.read_only) {
    return NoLedger(impl->directory);
  }
  if (!create) {
    status = options.read_only ? impl->JudgeWithoutTornTails(genesis, options)
                               : impl->Judge(genesis, options);
  }
  if (status.ok() && !options.read_only) {
    status = impl->guarded ? impl->guard->BeforeStart(impl->record) : status;
    status = status.ok() ? impl->OpenDatabase(options, create) : status;
    bool found = false;
    status = status.ok() ? impl->LoadHead(&found) : status;
    if (status.ok()) {
      status = impl->guarded ? impl->guard->AfterStart(impl->record)
                             : impl->FinishCreation(genesis, options);
    }
  }
  if (!status.ok()) {
    return status;
  }
  if (!options.read_only && *impl->base > 0) {
    impl->Reclaim();
  }
  return std::unique_ptr<Ledger>(new Ledger(std::move(impl)));
}

}  // namespace cairn::storage
