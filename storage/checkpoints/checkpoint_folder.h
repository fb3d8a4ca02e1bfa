#pragma once
// The folder checkpoints/ of a data directory. It does not exist before the first checkpoint.
//
//   <slot>         a whole file (checkpoint_file.h); the slot is decimal
//   <slot>.new     unfinished: the node is writing it (new_checkpoint.h)
//   <slot>.parts   unfinished: the node is fetching it
//
// Files with other names are left alone. Deleting a large file takes long, so it is no work for the loop.

#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::storage {

inline constexpr std::string_view kWrittenCheckpointEnding = ".new";
inline constexpr std::string_view kFetchedCheckpointEnding = ".parts";

/// `directory` is the data directory, here and in the whole folder.
[[nodiscard]] std::string CheckpointFolder(const std::string& directory);
[[nodiscard]] std::string CheckpointPath(const std::string& directory, Slot slot);
/// The slots of the whole files, ascending.
[[nodiscard]] Result<std::vector<Slot>> ListCheckpoints(const std::string& directory);

/// Deletes the whole files below the slot, durably.
Status DeleteCheckpointsBelow(const std::string& directory, Slot slot);
/// Deletes what a crash left unfinished. Requires: no NewCheckpoint is at work.
Status DeleteUnfinishedCheckpoints(const std::string& directory);

}  // namespace cairn::storage
