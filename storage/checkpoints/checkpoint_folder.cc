#include "storage/checkpoints/checkpoint_folder.h"

#include <algorithm>
#include <charconv>

#include "base/common/return_if_error.h"
#include "storage/files/files.h"
#include "storage/files/pacing.h"

namespace cairn::storage {
namespace {

/// Returns the slots in ascending order.
Result<std::vector<Slot>> ListCheckpointsWithSuffix(const std::string& directory,
                                                    std::string_view suffix) {
  const Result<std::vector<std::string>> names = ListFiles(CheckpointFolder(directory), suffix);
  CAIRN_RETURN_IF_ERROR(names.status());
  std::vector<Slot> slots;
  for (const std::string& name : names.value()) {
    Slot slot = 0;
    std::from_chars(name.data(), name.data() + name.size(), slot);
    if (name == std::to_string(slot).append(suffix)) {
      slots.push_back(slot);
    }
  }
  std::ranges::sort(slots);
  return slots;
}

Status DeleteCheckpoints(const std::string& directory, std::string_view suffix, Slot below) {
  const Result<std::vector<Slot>> slots = ListCheckpointsWithSuffix(directory, suffix);
  CAIRN_RETURN_IF_ERROR(slots.status());
  for (const Slot slot : slots.value()) {
    if (slot >= below) {
      break;
    }
    const std::string path = CheckpointPath(directory, slot).append(suffix);
    const GradualDeletion gradual(path);
    CAIRN_RETURN_IF_ERROR(DeleteDurably(path));
  }
  return Status::Ok();
}

}  // namespace

std::string CheckpointFolder(const std::string& directory) {
  return AbsolutePath(directory + "/checkpoints");
}

std::string CheckpointPath(const std::string& directory, Slot slot) {
  return CheckpointFolder(directory) + "/" + std::to_string(slot);
}

Result<std::vector<Slot>> ListCheckpoints(const std::string& directory) {
  return ListCheckpointsWithSuffix(directory, "");
}

Status DeleteCheckpointsBelow(const std::string& directory, Slot slot) {
  return DeleteCheckpoints(directory, "", slot);
}

Status DeleteUnfinishedCheckpoints(const std::string& directory) {
  CAIRN_RETURN_IF_ERROR(DeleteCheckpoints(directory, kWrittenCheckpointSuffix, ~Slot{0}));
  return DeleteCheckpoints(directory, kFetchedCheckpointSuffix, ~Slot{0});
}

}  // namespace cairn::storage
