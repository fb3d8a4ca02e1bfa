#pragma once
// The folder in which `cairn restore`, `cairn recover` and `cairn import` make the directories of all nodes.
// A new folder appears whole or not at all. In an existing folder, that holds for each node's directory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "base/common/status.h"

namespace cairn::offline {

/// Returns kUsage if `out` exists and is not an empty directory. MakePlace checks that too.
[[nodiscard]] Status CheckFree(const std::string& out);
/// Other unless the disk of `partial` has room for so many bytes of blocks or of a base at each node.
[[nodiscard]] Status CheckRoom(std::uintmax_t bytes, std::size_t nodes, const std::string& partial);

/// Writes durable directories (new_directories.h) into `partial`. `place` is its later name.
using FillPlace = std::function<Status(const std::string& place, const std::string& partial)>;
/// Makes and locks `out`.partial, has it filled, and renames it. After an error it is removed. No node starts
/// in what a kill leaves there, and the next attempt removes that. If `out` is an empty directory, the
/// work folder is `out`/nodes.partial. Returns kUsage if CheckFree does, or if another command works there.
[[nodiscard]] Status MakePlace(const std::string& out, const FillPlace& fill);

}  // namespace cairn::offline
