#include "storage/directory/damage.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <vector>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/directory/base.h"
#include "storage/files/files.h"
#include "storage/files/quarantine.h"
#include "storage/ledger/salvage_mark.h"

namespace cairn::storage {
namespace {

constexpr std::string_view kWrongCheckpointPrefix = "wrong-checkpoint-";
constexpr char kWrongStateFolder[] = "state.wrong";
constexpr std::size_t kMaxWrongStateMarkerBytes = 64;

std::string WrongStateMarkerPath(const std::string& directory) {
  return AbsolutePath(directory) + "/wrong-state";
}

/// Returns 0 if the text does not begin with a number.
Slot ParseLeadingSlot(std::string_view text) {
  Slot slot = 0;
  std::from_chars(text.data(), text.data() + text.size(), slot);
  return slot;
}

Status QuarantineIfExists(const std::string& directory, const std::string& name) {
  const Result<bool> exists = Exists(directory + "/" + name);
  return exists.ok() && exists.value() ? MoveToQuarantine(directory, name).status()
                                       : exists.status();
}

/// Keeps the signed heads, which cannot be rebuilt.
Status DeleteHistoryTree(const std::string& directory) {
  const std::string folder = directory + "/history/";
  const Result<std::vector<std::string>> names = ListFiles(folder, "");
  Status status = names.status();
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    status = status.ok() && name != "heads" ? DeleteDurably(folder + name) : status;
  }
  return status;
}

Status QuarantineWrongState(const std::string& directory, Slot slot) {
  const std::string path = AbsolutePath(directory) + "/";
  CAIRN_RETURN_IF_ERROR(MoveDurably(path + "state", path + kWrongStateFolder));
  if (slot == 0) {
    return ResumeQuarantine(directory).status();
  }
  CAIRN_RETURN_IF_ERROR(ReplaceFile(WrongStateMarkerPath(directory), std::to_string(slot) + "\n"));
  CAIRN_RETURN_IF_ERROR(ResumeQuarantine(directory).status());
  return MoveToQuarantine(directory, "checkpoints/" + std::to_string(slot),
                          std::string(kWrongCheckpointPrefix) + std::to_string(slot))
      .status();
}

}  // namespace

DamageReport HandleDamage(const std::string& directory, DamagedPart part, const std::string& reason,
                          Slot slot) {
  CAIRN_CHECK(slot == 0 || part == DamagedPart::kCheckpoint || part == DamagedPart::kWrongState,
              "only a checkpoint has a slot");
  const auto report = [&](const Status& done, const char* outcome = "") {
    return DamageReport{done, done.ok() ? reason + outcome : done.message()};
  };
  const auto quarantine = [&](const char* name, const char* outcome = "") {
    const Result<std::string> moved = MoveToQuarantine(directory, name);
    return DamageReport{moved.status(),
                        reason + (moved.ok() ? " It was moved to " + moved.value() + outcome
                                             : " " + moved.status().message())};
  };
  switch (part) {
    case DamagedPart::kLedger:
      return report(MarkForSalvage(directory, reason));
    case DamagedPart::kState:
      return quarantine("state", " and is rebuilt from the chain");
    case DamagedPart::kVersions:
      return quarantine("versions");
    case DamagedPart::kCheckpoint:
      return report(DeleteDurably(CheckpointPath(directory, slot)),
                    " It is not the base, so it is deleted");
    case DamagedPart::kWrongState:
      break;
  }
  return report(QuarantineWrongState(directory, slot));
}

Result<bool> ResumeQuarantine(const std::string& directory) {
  Result<bool> is_pending = Exists(directory + "/" + kWrongStateFolder);
  if (is_pending.ok() && is_pending.value()) {
    CAIRN_RETURN_IF_ERROR(QuarantineIfExists(directory, "versions"));
    CAIRN_RETURN_IF_ERROR(DeleteHistoryTree(directory));
    CAIRN_RETURN_IF_ERROR(MoveToQuarantine(directory, kWrongStateFolder, "state").status());
  }
  return is_pending;
}

Result<Slot> FinishWrongStateRepair(const std::string& directory, Slot base) {
  const Result<std::string> marker =
      ReadSmallFile(WrongStateMarkerPath(directory), kMaxWrongStateMarkerBytes);
  if (!marker.ok()) {
    return marker.status().code() == Code::kNotFound ? Result<Slot>(Slot{0}) : marker.status();
  }
  if (const Slot slot = ParseLeadingSlot(marker.value()); slot > base) {
    return slot;
  }
  CAIRN_RETURN_IF_ERROR(DeleteDerivedFolder(directory, "versions"));
  CAIRN_RETURN_IF_ERROR(DeleteDerivedFolder(directory, "state"));
  CAIRN_RETURN_IF_ERROR(DeleteDurably(WrongStateMarkerPath(directory)));
  return Slot{0};
}

Slot LastWrongCheckpoint(const std::string& directory) {
  const Result<std::vector<std::string>> names = ListNames(directory + "/quarantine");
  Slot last = 0;
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    if (name.starts_with(kWrongCheckpointPrefix)) {
      last = std::max(
          last, ParseLeadingSlot(std::string_view(name).substr(kWrongCheckpointPrefix.size())));
    }
  }
  return last;
}

}  // namespace cairn::storage
