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

std::string Sentence(const std::string& text) { return text.ends_with('.') ? text : text + "."; }

std::string Range(Slot first, Slot last) {
  return first == last ? "slot " + std::to_string(first)
                       : "slots " + std::to_string(first) + " to " + std::to_string(last);
}

/// Moves torn writes to quarantine/, where they are a file's only damage. Returns false if none.
Result<bool> CutTornWrites(const std::string& directory, const Say& say) {
  const Result<std::vector<TornTail>> tails = FindTornTails(directory + "/ledger");
  CAIRN_RETURN_IF_ERROR(tails.status());
  for (const TornTail& tail : tails.value()) {
    const std::string path = directory + "/ledger/" + tail.name;
    const Result<std::string> kept = KeepInQuarantine(directory, tail.name + "-end", tail.end);
    CAIRN_RETURN_IF_ERROR(kept.status());
    CAIRN_RETURN_IF_ERROR(CutFile(path, tail.sound));
    say(DescribeTornTail(path, tail) + "; they were moved to " + kept.value() + ".");
  }
  return !tails->empty();
}

std::string KindOfBlocks(const replica::Hole& hole, const Salvaged& salvaged) {
  return hole.last <= salvaged.decided ? "decided " : "";
}

std::string CountedBlocks(const Salvaged& salvaged) {
  return std::to_string(salvaged.missing) + " " + KindOfBlocks(salvaged.holes.back(), salvaged) +
         (salvaged.missing == 1 ? "block is" : "blocks are");
}

void SayWhatWasSalvaged(const std::string& ledger, const Salvaged& salvaged, const Say& say) {
  for (const std::string& file : salvaged.damaged) {
    say("not all of it can be read: " + Sentence(file));
  }
  for (const replica::Hole& hole : salvaged.holes) {
    // The salvage counts the unreadable blocks of all holes together.
    const std::uint64_t count = salvaged.holes.size() == 1 ? salvaged.missing : 0;
    say((count == 0 ? "some" : std::to_string(count)) + " " + KindOfBlocks(hole, salvaged) +
        (count == 1 ? "block in " : "blocks in ") + Range(hole.first, hole.last) + " of " + ledger +
        (count == 1 ? " is damaged; the node fetches it" : " are damaged; the node fetches them") +
        " from its peers.");
  }
  say("the ledger was rebuilt from all that could be read and verified (" +
      (salvaged.missing == 0 ? "nothing is lost" : CountedBlocks(salvaged) + " lost") +
      "); the damaged one was moved to " + salvaged.quarantined +
      ". This node still knows all that it has promised and accepted, and continues.");
}

class Opening {
 public:
  Opening(DataDirectory* directory, BlockPtr genesis, const Ledger::Options& options,
          const Say& say, AtStep at_step)
      : directory_(directory),
        genesis_(std::move(genesis)),
        options_(options),
        say_(say),
        at_step_(std::move(at_step)) {
    options_.node = directory->identity().node;
    options_.incarnation = directory->identity().incarnation;
  }

  Result<OpenedLedger> Run() {
    CAIRN_RETURN_IF_ERROR(FinishSalvage(directory_->path()));
    const Result<std::string> mark =
        ReadSmallFile(directory_->Sub(kSalvageMark), kMaxSalvageReasonBytes);
    if (!mark.ok() && mark.status().code() != Code::kNotFound) {
      return mark.status();
    }
    if (mark.ok()) {
      say_("an earlier run of this node found damage and requested a salvage: " +
           Sentence(mark.value()));
      return SalvageOrForget();
    }
    Result<OpenedLedger> opened = Open();
    if (opened.ok() || opened.status().code() != Code::kIntegrity) {
      return opened;
    }
    // Truncate the log only if the ledger is valid without its tail. Otherwise the tail may be a
    // completed write that was corrupted later.
    Ledger::Options look = options_;
    look.read_only = true;
    Status without = Ledger::Open(directory_->path(), genesis_, look).status();
    if (without.code() == Code::kOther) {
      return without;
    }
    if (without.code() == Code::kIntegrity) {
      say_(Sentence(without.message()));
      return SalvageOrForget();
    }
    const Result<bool> cut = CutTornWrites(directory_->path(), say_);
    CAIRN_RETURN_IF_ERROR(cut.status());
    if (cut.value()) {
      opened = Open();
      if (opened.ok() || opened.status().code() != Code::kIntegrity) {
        return opened;
      }
    }
    say_(Sentence(opened.status().message()));
    return SalvageOrForget();
  }

 private:
  Result<OpenedLedger> Open() {
    Result<std::unique_ptr<Ledger>> opened = Ledger::Open(directory_->path(), genesis_, options_);
    CAIRN_RETURN_IF_ERROR(opened.status());
    OpenedLedger result;
    result.ledger = std::move(opened).value();
    return result;
  }

  Result<OpenedLedger> SalvageOrForget() {
    say_("what can be read of the ledger " + directory_->Sub("ledger") +
         " is collected and verified from its newest block down; that takes a while if the chain "
         "is long.");
    Result<Salvaged> salvaged = Salvage(directory_->path(), genesis_, options_, at_step_);
    CAIRN_RETURN_IF_ERROR(salvaged.status());
    if (!salvaged->forgotten.empty()) {
      return ForgetAndOpen(salvaged->forgotten);
    }
    SayWhatWasSalvaged(directory_->Sub("ledger"), salvaged.value(), say_);
    Result<OpenedLedger> opened = Open();
    if (!opened.ok()) {
      return opened.status().code() == Code::kIntegrity ? ForgetAndOpen(opened.status().message())
                                                        : std::move(opened);
    }
    OpenedLedger result = std::move(opened).value();
    result.salvaged = true;
    return result;
  }

  Result<OpenedLedger> ForgetAndOpen(const std::string& reason) {
    CAIRN_RETURN_IF_ERROR(Forget(directory_, reason, say_, at_step_));
    options_.incarnation = directory_->identity().incarnation;
    Result<OpenedLedger> opened = Open();
    CAIRN_RETURN_IF_ERROR(opened.status());
    OpenedLedger result = std::move(opened).value();
    result.forgot = true;
    return result;
  }

  DataDirectory* directory_;
  BlockPtr genesis_;
  Ledger::Options options_;
  const Say& say_;
  AtStep at_step_;
};

Result<bool> HasCheckpoint(const std::string& directory) {
  const Result<std::vector<Slot>> slots = ListCheckpoints(directory);
  return slots.ok() ? Result<bool>(!slots->empty()) : slots.status();
}

AtStep OrNothing(const AtStep& at_step) {
  return at_step ? at_step : [](const std::string& /*step*/) {};
}

}  // namespace

Result<OpenedLedger> OpenOrSalvage(DataDirectory* directory, const BlockPtr& genesis,
                                   const Ledger::Options& options, const Say& say,
                                   const AtStep& at_step) {
  return Opening(directory, genesis, options, say, OrNothing(at_step)).Run();
}

Status BeginAnew(DataDirectory* directory, Ledger* ledger, const std::string& reason,
                 const Say& say) {
  const Result<std::string> kept =
      KeepInQuarantine(directory->path(), "identity", FormatIdentity(directory->identity()));
  CAIRN_RETURN_IF_ERROR(kept.status());
  CAIRN_RETURN_IF_ERROR(directory->Renew());
  ledger->BeginAnew(directory->identity().incarnation);
  say(Sentence(reason) +
      " So it does not vote under its old identity. It has the new incarnation " +
      FormatIncarnation(directory->identity().incarnation) +
      ", learns what it lacks from the other nodes, and votes again once a block readmits it. Its "
      "blocks stay where they are, in " +
      directory->Sub("ledger") + "; its old identity is kept as " + kept.value() + ".");
  return Status::Ok();
}

Status Forget(DataDirectory* directory, const std::string& reason, const Say& say,
              const AtStep& at_step, bool makes_ledger) {
  const AtStep step = OrNothing(at_step);
  const Result<std::string> kept =
      KeepInQuarantine(directory->path(), "identity", FormatIdentity(directory->identity()));
  CAIRN_RETURN_IF_ERROR(kept.status());
  step("renew the identity");
  CAIRN_RETURN_IF_ERROR(directory->Renew());
  std::string moved;
  std::string put_back = "mv " + kept.value() + " " + directory->Sub("identity");
  for (const std::string name : {"ledger", "checkpoints", "guard"}) {
    const bool of_base = name == "checkpoints";
    const Result<bool> exists =
        of_base ? HasCheckpoint(directory->path()) : Exists(directory->Sub(name));
    CAIRN_RETURN_IF_ERROR(exists.status());
    if (exists.value()) {
      step("move away the " + name);
      const Result<std::string> to = MoveToQuarantine(directory->path(), name);
      CAIRN_RETURN_IF_ERROR(to.status());
      moved += (moved.empty() ? "" : " and ") + to.value();
      put_back += of_base ? " && mkdir -p " + directory->Sub(name) : "";
      put_back += " && mv " + directory->Sub(name) + " " + directory->Sub(name) + ".aside && mv " +
                  to.value() + " " + directory->Sub(name);
    }
  }
  step("delete the mark of a forgotten ledger");
  CAIRN_RETURN_IF_ERROR(DeleteDurably(directory->Sub(kSalvageMark)));
  say(Sentence(reason) +
      " So this node's promises and accepted blocks are unknown, and it does not vote under its "
      "old identity. It " +
      (makes_ledger
           ? "has the new incarnation " + FormatIncarnation(directory->identity().incarnation)
           : "takes a new incarnation") +
      ", learns the chain from the other nodes, and votes again once a block readmits it" +
      (moved.empty()
           ? "."
           : "; what it had was moved to " + moved +
                 ", where `cairn recover` still finds it. If you know that it was intact, and no "
                 "block has readmitted this node yet, stop the node and put it back with `" +
                 put_back + "`."));
  return Status::Ok();
}

}  // namespace cairn::storage
