#include "offline/inspect.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/redact_path.h"
#include "base/text/text.h"
#include "core/kv/state_machine.h"
#include "core/kv/table_rows.h"
#include "offline/verify_state.h"
#include "storage/files/files.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/salvage_mark.h"
#include "storage/state/state.h"

namespace cairn::offline {
namespace {

constexpr Slot kDefaultInspectedBlocks = 10;
constexpr std::size_t kMaxIdentityBytes = 65'536;

/// Tests RocksDB's record lock, because the directory's own flock can be tested only by taking it.
Status CheckNotRunning(const DiskSummary& disk) {
  const storage::FileDescriptor file(
      ::open((disk.directory + "/ledger/LOCK").c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct flock lock{};
  lock.l_type = F_RDLCK;
  if (!file.valid() || ::fcntl(file.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) {
    return Status::Ok();
  }
  return Status::Other(
      fmt::format("node {0} is running in {1}{2}. Ask it with `cairn status` and `cairn chain "
                  "--node {0}`, or stop it first.",
                  disk.identity.node, disk.directory,
                  lock.l_pid > 0 ? fmt::format(", as process {}", lock.l_pid) : ""));
}

}  // namespace

text::Json DiskSummaryJson(const DiskSummary& disk) {
  const auto field = [](bool is_known, const auto& value) {
    return is_known ? text::Json(value) : text::Json();
  };
  const storage::Identity& identity = disk.identity;
  const replica::LedgerHead head = disk.head.value_or(replica::LedgerHead());
  return {{"ok", disk.problems.empty()},
          {"directory", disk.directory},
          {"node", field(identity.node != 0, identity.node)},
          {"cluster", field(identity.node != 0, identity.cluster_name)},
          {"incarnation", field(identity.node != 0, text::ClientText(identity.incarnation))},
          {"promised", field(!head.promised.IsNone(), head.promised.ToString())},
          {"accepted", field(!head.accepted.IsNone(), head.accepted.ToString())},
          {"decided", field(disk.head.has_value(), head.decided)},
          {"tip", field(disk.head.has_value(), head.tip)},
          {"tip_hash", field(disk.head.has_value(), disk.tip_hash.Hex())},
          {"base", field(disk.head.has_value(), disk.base)},
          {"applied", field(disk.applied.has_value(), disk.applied.value_or(0))},
          {"problems", disk.problems}};
}

Result<Inspection> Inspection::Open(const std::string& path) {
  Inspection inspection;
  inspection.disk_.directory = storage::AbsolutePath(path);
  CAIRN_RETURN_IF_ERROR(inspection.RecordDamage(inspection.ReadIdentity(path)));
  CAIRN_RETURN_IF_ERROR(CheckNotRunning(inspection.disk_));
  Status read = inspection.RecordDamage(inspection.ReadLedger());
  read = read.ok() && !inspection.ledger_ ? inspection.ReadFragments() : read;
  read = read.ok() ? inspection.RecordDamage(inspection.ReadState()) : read;
  // A node that has started meanwhile deletes files, which would look like damage.
  CAIRN_RETURN_IF_ERROR(CheckNotRunning(inspection.disk_));
  CAIRN_RETURN_IF_ERROR(read);
  return inspection;
}

Status Inspection::RecordDamage(const Status& status) {
  if (status.code() != Code::kIntegrity) {
    return status;
  }
  disk_.problems.push_back(status.message());
  return Status::Ok();
}

Status Inspection::ReadIdentity(const std::string& given_path) {
  const std::string file = disk_.directory + "/identity";
  const auto is_file = [](const std::string& path) {
    std::error_code error;
    return std::filesystem::is_regular_file(path, error) || error == std::errc::permission_denied;
  };
  const bool has_ledger = is_file(disk_.directory + "/guard");
  const Result<std::string> text = is_file(file)
                                       ? storage::ReadSmallFile(file, kMaxIdentityBytes)
                                       : Status::Integrity("the file " + file + " is missing.");
  const Result<storage::Identity> identity =
      text.ok() ? storage::ParseIdentity(text.value(), file) : text.status();
  if (identity.status().code() == Code::kIntegrity && !has_ledger) {
    std::error_code error;
    return Status::Usage(
        system::RedactPath(given_path, disk_.directory) +
        (std::filesystem::exists(disk_.directory, error) ? " is not a node's data directory"
                                                         : " does not exist") +
        ". Name the directory of one node, such as data/node1 or cairn-dev/node1.");
  }
  CAIRN_RETURN_IF_ERROR(identity.status());
  disk_.identity = identity.value();
  return Status::Ok();
}

Status Inspection::ReadLedger() {
  auto opened = storage::Ledger::Open(
      disk_.directory, nullptr,
      {.read_only = true, .node = disk_.identity.node, .incarnation = disk_.identity.incarnation});
  if (opened.status().code() == Code::kNotFound) {
    return Status::Integrity("the ledger " + disk_.directory + "/ledger is missing.");
  }
  CAIRN_RETURN_IF_ERROR(opened.status());
  ledger_ = std::move(opened).value();
  disk_.head = ledger_->head();
  disk_.tip_hash = ledger_->tip_hash();
  disk_.base = ledger_->base();
  const Result<bool> is_marked = storage::Exists(disk_.directory + "/" + storage::kSalvageMarkFile);
  return ledger_->holes().empty() && !(is_marked.ok() && is_marked.value())
             ? Status::Ok()
             : Status::Integrity(
                   "the node has found damage in its ledger, and not yet repaired it.");
}

Status Inspection::ReadFragments() {
  auto opened = storage::LedgerFragments::Open(disk_.directory + "/ledger", nullptr);
  CAIRN_RETURN_IF_ERROR(opened.ok() ? opened->CheckVersionSupported() : opened.status());
  fragments_ = std::make_unique<storage::LedgerFragments>(std::move(opened).value());
  std::vector<storage::HeadRecord> heads = fragments_->heads();
  if (const auto guard = storage::Guard::Read(disk_.directory + "/guard"); guard.ok()) {
    if (const auto copy = guard->value_or(storage::GuardRecord()).copy) {
      heads.push_back(*copy);
    }
  }
  const auto newest = std::ranges::max_element(heads, {}, [](const storage::HeadRecord& head) {
    return std::pair(head.commits, head.lifecycle.base);
  });
  if (newest != heads.end()) {
    disk_.head = newest->head;
    disk_.tip_hash = newest->tip_hash;
    disk_.base = newest->lifecycle.base;
  }
  return Status::Ok();
}

Status Inspection::ReadState() {
  const auto state = storage::State::Open(disk_.directory, {.read_only = true});
  if (state.status().code() == Code::kNotFound) {
    const auto tables = storage::ListFiles(disk_.directory + "/state", ".sst");
    return tables.ok() && !tables->empty() ? Status::Integrity("state/CURRENT is missing.")
                                           : tables.status();
  }
  CAIRN_RETURN_IF_ERROR(state.ok() ? state.value()->VerifyRow(kv::kPositionRow) : state.status());
  if (HasObsoleteFormat(*state.value())) {
    return Status::Ok();
  }
  const Result<kv::Position> position = kv::PositionOf(*state.value());
  CAIRN_RETURN_IF_ERROR(position.status());
  if (ledger_ && disk_.head && position->applied > disk_.base) {
    const Result<BlockPtr> block = ledger_->Read(position->applied);
    if (block.ok() ? block.value()->hash != position->hash : position->applied > disk_.head->tip) {
      return Status::Integrity("state/ does not belong to this chain.");
    }
    disk_.head->decided = std::max(disk_.head->decided, position->applied);
  }
  disk_.applied = position->applied;
  return Status::Ok();
}

Status Inspection::ReadBlocks(std::optional<Slot> from, std::optional<Slot> to,
                              const std::function<void(Slot, const BlockPtr&)>& visit) {
  if (from && to && *from > *to) {
    return Status::Usage(
        fmt::format("--from {} is after --to {}; write the smaller slot first", *from, *to));
  }
  if (!disk_.head) {
    return Status::Ok();
  }
  const Slot tip = disk_.head->tip;
  const Slot last = std::min(tip, to.value_or(tip));
  const Slot first =
      from.value_or(std::max(disk_.base, last - std::min(last, kDefaultInspectedBlocks - 1)));
  if (first > last || first < disk_.base) {
    return {first > tip ? Code::kNotFound : Code::kCompacted,
            fmt::format("this directory has only the blocks of slots {} to {}", disk_.base, tip)};
  }
  // Fragments may include replaced blocks, so each block is selected by its child's parent hash.
  std::map<Slot, std::optional<Hash>> hashes = {{tip, disk_.tip_hash}};
  for (Slot slot = tip; fragments_ && slot > first; --slot) {
    if (const BlockPtr block = fragments_->Find(slot, hashes[slot])) {
      hashes[slot - 1] = block->header.parent;
    }
  }
  for (Slot slot = first; slot <= last; ++slot) {
    const Result<BlockPtr> block =
        ledger_ ? ledger_->Read(slot) : fragments_->Find(slot, hashes[slot]);
    if (!block.ok() && (disk_.problems.empty() || block.status().code() != Code::kIntegrity)) {
      CAIRN_RETURN_IF_ERROR(CheckNotRunning(disk_));
      CAIRN_RETURN_IF_ERROR(RecordDamage(block.status()));
    }
    visit(slot, block.ok() ? block.value() : nullptr);
  }
  return Status::Ok();
}

}  // namespace cairn::offline
