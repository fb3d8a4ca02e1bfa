#pragma once
// Lists and deletes the files in the checkpoints/ folder, which the first checkpoint creates.
// Deleting a large file is slow, so don't do it on the event loop. Other file names are ignored.
//
//   <slot>         a complete file (checkpoint_file.h); the slot is decimal
//   <slot>.new     unfinished: the node is writing it (checkpoint_builder.h)
//   <slot>.parts   unfinished: the node is fetching it

#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::storage {

inline constexpr std::string_view kWrittenCheckpointSuffix = ".new";
inline constexpr std::string_view kFetchedCheckpointSuffix = ".parts";

/// `directory` is the data directory, as everywhere in storage/checkpoints.
[[nodiscard]] std::string CheckpointFolder(const std::string& directory);
[[nodiscard]] std::string CheckpointPath(const std::string& directory, Slot slot);
/// Returns the slots of the complete files, ascending.
[[nodiscard]] Result<std::vector<Slot>> ListCheckpoints(const std::string& directory);

/// Durably deletes the complete files below the slot.
Status DeleteCheckpointsBelow(const std::string& directory, Slot slot);
/// Deletes the unfinished files that a crash has left. Requires: no CheckpointBuilder is active.
Status DeleteUnfinishedCheckpoints(const std::string& directory);

}  // namespace cairn::storage
