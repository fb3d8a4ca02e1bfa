#pragma once
// Creates the output directory (--out) of `cairn restore`, `cairn recover` and `cairn import`. A
// new output directory appears atomically. In an existing one, each node's directory does.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "base/common/status.h"

namespace cairn::offline {

/// Returns kUsage if `out` exists and is not an empty directory.
[[nodiscard]] Status CheckOutputUnused(const std::string& out);
/// Returns kOther if the disk of `partial` can't hold `bytes` of blocks or base for each node.
[[nodiscard]] Status CheckSpaceForNodes(std::uintmax_t bytes, std::size_t nodes,
                                        const std::string& partial);

/// Durably writes the nodes' directories into `partial`, which will become `out_path`.
using FillOutputCallback =
    std::function<Status(const std::string& out_path, const std::string& partial)>;
/// Creates and locks the work directory `out`.partial (`out`/nodes.partial if `out` is an empty
/// directory), calls `fill`, and moves the result to `out`, or removes it after an error. No node
/// starts on what a killed run leaves, and the next attempt removes it. Returns kUsage if
/// CheckOutputUnused fails, or if the work directory is locked or holds unrelated files.
[[nodiscard]] Status CreateOutputDirectory(const std::string& out, const FillOutputCallback& fill);

}  // namespace cairn::offline
