#include "storage/directory/open_or_salvage.h"

#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/common/roster.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/directory/identity.h"
#include "storage/files/files.h"
#include "storage/files/quarantine.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/salvage_mark.h"
#include "storage/ledger/torn_tail.h"

namespace cairn::storage {
namespace {

std::string WithFinalPeriod(const std::string& text) {
  return text.ends_with('.') ? text : text + ".";
}

std::string FormatHoleSlots(Slot first, Slot last) {
  return first == last ? "slot " + std::to_string(first)
                       : "slots " + std::to_string(first) + " to " + std::to_string(last);
}

/// Moves torn writes to quarantine/, where they are a file's only damage. Returns false if none.
Result<bool> CutTornWrites(const std::string& directory, const Say& log) {
  const Result<std::vector<TornTail>> tails = FindTornTails(directory + "/ledger");
  CAIRN_RETURN_IF_ERROR(tails.status());
  for (const TornTail& tail : tails.value()) {
    const std::string path = directory + "/ledger/" + tail.name;
    const Result<std::string> saved_path =
        WriteToQuarantine(directory, tail.name + "-end", tail.torn_data);
    CAIRN_RETURN_IF_ERROR(saved_path.status());
    CAIRN_RETURN_IF_ERROR(CutFile(path, tail.intact_bytes));
    log(DescribeTornTail(path, tail) + "; they were moved to " + saved_path.value() + ".");
  }
  return !tails->empty();
}

std::string DecidedPrefix(const replica::Hole& hole, const SalvageResult& salvaged) {
  return hole.last <= salvaged.decided ? "decided " : "";
}

std::string DescribeMissingBlocks(const SalvageResult& salvaged) {
  return std::to_string(salvaged.missing_blocks) + " " +
         DecidedPrefix(salvaged.holes.back(), salvaged) +
         (salvaged.missing_blocks == 1 ? "block is" : "blocks are");
}

void LogSalvageResult(const std::string& ledger, const SalvageResult& salvaged, const Say& log) {
  for (const std::string& file : salvaged.damaged_files) {
    log("not all of it can be read: " + WithFinalPeriod(file));
  }
  for (const replica::Hole& hole : salvaged.holes) {
    // The salvage counts the unreadable blocks of all holes together.
    const std::uint64_t count = salvaged.holes.size() == 1 ? salvaged.missing_blocks : 0;
    log((count == 0 ? "some" : std::to_string(count)) + " " + DecidedPrefix(hole, salvaged) +
        (count == 1 ? "block in " : "blocks in ") + FormatHoleSlots(hole.first, hole.last) +
        " of " + ledger +
        (count == 1 ? " is damaged; the node fetches it" : " are damaged; the node fetches them") +
        " from its peers.");
  }
  log("the ledger was rebuilt from all that could be read and verified (" +
      (salvaged.missing_blocks == 0 ? "nothing is lost"
                                    : DescribeMissingBlocks(salvaged) + " lost") +
      "); the damaged one was moved to " + salvaged.quarantine_path +
      ". This node still knows all that it has promised and accepted, and continues.");
}

class LedgerOpener {
 public:
  LedgerOpener(DataDirectory* directory, BlockPtr genesis, const Ledger::Options& options,
               const Say& log, StepCallback on_step)
      : directory_(directory),
        genesis_(std::move(genesis)),
        options_(options),
        log_(log),
        on_step_(std::move(on_step)) {
    options_.node = directory->identity().node;
    options_.incarnation = directory->identity().incarnation;
  }

  Result<OpenedLedger> Run() {
    CAIRN_RETURN_IF_ERROR(FinishSalvage(directory_->path()));
    const Result<std::string> marker =
        ReadSmallFile(directory_->Sub(kSalvageMarkFile), kMaxSalvageReasonBytes);
    if (!marker.ok() && marker.status().code() != Code::kNotFound) {
      return marker.status();
    }
    if (marker.ok()) {
      log_("an earlier run of this node found damage and requested a salvage: " +
           WithFinalPeriod(marker.value()));
      return SalvageOrDiscard();
    }
    Result<OpenedLedger> opened = Open();
    if (opened.ok() || opened.status().code() != Code::kIntegrity) {
      return opened;
    }
    // Truncate the log only if the ledger is valid without its tail. Otherwise the tail may be a
    // completed write that was corrupted later.
    Ledger::Options probe_options = options_;
    probe_options.read_only = true;
    Status without_tail = Ledger::Open(directory_->path(), genesis_, probe_options).status();
    if (without_tail.code() == Code::kOther) {
      return without_tail;
    }
    if (without_tail.code() == Code::kIntegrity) {
      log_(WithFinalPeriod(without_tail.message()));
      return SalvageOrDiscard();
    }
    const Result<bool> cut = CutTornWrites(directory_->path(), log_);
    CAIRN_RETURN_IF_ERROR(cut.status());
    if (cut.value()) {
      opened = Open();
      if (opened.ok() || opened.status().code() != Code::kIntegrity) {
        return opened;
      }
    }
    log_(WithFinalPeriod(opened.status().message()));
    return SalvageOrDiscard();
  }

 private:
  Result<OpenedLedger> Open() {
    Result<std::unique_ptr<Ledger>> opened = Ledger::Open(directory_->path(), genesis_, options_);
    CAIRN_RETURN_IF_ERROR(opened.status());
    OpenedLedger result;
    result.ledger = std::move(opened).value();
    return result;
  }

  Result<OpenedLedger> SalvageOrDiscard() {
    log_("what can be read of the ledger " + directory_->Sub("ledger") +
         " is collected and verified from its newest block down; that takes a while if the chain "
         "is long.");
    Result<SalvageResult> salvaged = Salvage(directory_->path(), genesis_, options_, on_step_);
    CAIRN_RETURN_IF_ERROR(salvaged.status());
    if (!salvaged->lost_head_reason.empty()) {
      return DiscardAndOpen(salvaged->lost_head_reason);
    }
    LogSalvageResult(directory_->Sub("ledger"), salvaged.value(), log_);
    Result<OpenedLedger> opened = Open();
    if (!opened.ok()) {
      return opened.status().code() == Code::kIntegrity ? DiscardAndOpen(opened.status().message())
                                                        : std::move(opened);
    }
    OpenedLedger result = std::move(opened).value();
    result.salvaged = true;
    return result;
  }

  Result<OpenedLedger> DiscardAndOpen(const std::string& reason) {
    CAIRN_RETURN_IF_ERROR(DiscardLedger(directory_, reason, log_, on_step_));
    options_.incarnation = directory_->identity().incarnation;
    Result<OpenedLedger> opened = Open();
    CAIRN_RETURN_IF_ERROR(opened.status());
    OpenedLedger result = std::move(opened).value();
    result.discarded = true;
    return result;
  }

  DataDirectory* directory_;
  BlockPtr genesis_;
  Ledger::Options options_;
  const Say& log_;
  StepCallback on_step_;
};

Result<bool> HasCheckpoint(const std::string& directory) {
  const Result<std::vector<Slot>> slots = ListCheckpoints(directory);
  return slots.ok() ? Result<bool>(!slots->empty()) : slots.status();
}

StepCallback OrNoOp(const StepCallback& on_step) {
  return on_step ? on_step : [](const std::string& /*step*/) {};
}

}  // namespace

Result<OpenedLedger> OpenOrSalvage(DataDirectory* directory, const BlockPtr& genesis,
                                   const Ledger::Options& options, const Say& log,
                                   const StepCallback& on_step) {
  return LedgerOpener(directory, genesis, options, log, OrNoOp(on_step)).Run();
}

Status RenewIncarnation(DataDirectory* directory, Ledger* ledger, const std::string& reason,
                        const Say& log) {
  const Result<std::string> saved_path =
      WriteToQuarantine(directory->path(), "identity", FormatIdentity(directory->identity()));
  CAIRN_RETURN_IF_ERROR(saved_path.status());
  CAIRN_RETURN_IF_ERROR(directory->Renew());
  ledger->BeginAnew(directory->identity().incarnation);
  log(WithFinalPeriod(reason) +
      " So it does not vote under its old identity. It has the new incarnation " +
      FormatIncarnation(directory->identity().incarnation) +
      ", learns what it lacks from the other nodes, and votes again once a block readmits it. Its "
      "blocks stay where they are, in " +
      directory->Sub("ledger") + "; its old identity is kept as " + saved_path.value() + ".");
  return Status::Ok();
}

Status DiscardLedger(DataDirectory* directory, const std::string& reason, const Say& log,
                     const StepCallback& on_step, bool creates_ledger) {
  const StepCallback step = OrNoOp(on_step);
  const Result<std::string> saved_path =
      WriteToQuarantine(directory->path(), "identity", FormatIdentity(directory->identity()));
  CAIRN_RETURN_IF_ERROR(saved_path.status());
  step("renew the identity");
  CAIRN_RETURN_IF_ERROR(directory->Renew());
  std::string moved;
  std::string undo_command = "mv " + saved_path.value() + " " + directory->Sub("identity");
  for (const std::string name : {"ledger", "checkpoints", "guard"}) {
    const bool is_checkpoints = name == "checkpoints";
    const Result<bool> exists =
        is_checkpoints ? HasCheckpoint(directory->path()) : Exists(directory->Sub(name));
    CAIRN_RETURN_IF_ERROR(exists.status());
    if (exists.value()) {
      step("move away the " + name);
      const Result<std::string> to = MoveToQuarantine(directory->path(), name);
      CAIRN_RETURN_IF_ERROR(to.status());
      moved += (moved.empty() ? "" : " and ") + to.value();
      undo_command += is_checkpoints ? " && mkdir -p " + directory->Sub(name) : "";
      undo_command += " && mv " + directory->Sub(name) + " " + directory->Sub(name) +
                      ".aside && mv " + to.value() + " " + directory->Sub(name);
    }
  }
  step("delete the mark of a forgotten ledger");
  CAIRN_RETURN_IF_ERROR(DeleteDurably(directory->Sub(kSalvageMarkFile)));
  log(WithFinalPeriod(reason) +
      " So this node's promises and accepted blocks are unknown, and it does not vote under its "
      "old identity. It " +
      (creates_ledger
           ? "has the new incarnation " + FormatIncarnation(directory->identity().incarnation)
           : "takes a new incarnation") +
      ", learns the chain from the other nodes, and votes again once a block readmits it" +
      (moved.empty()
           ? "."
           : "; what it had was moved to " + moved +
                 ", where `cairn recover` still finds it. If you know that it was intact, and no "
                 "block has readmitted this node yet, stop the node and put it back with `" +
                 undo_command + "`."));
  return Status::Ok();
}

}  // namespace cairn::storage
