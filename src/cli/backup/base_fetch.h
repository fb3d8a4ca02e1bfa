#pragma once
// Copies the base of a backup from the nodes into its file (piece_fetch.h). The index is verified by the
// digest, and each part by the index.

#include <cstdint>
#include <functional>

#include "cli/backup/backup_nodes.h"
#include "formats/backup/file_writer.h"

namespace cairn::cli {

/// `progress` gets the bytes so far, all bytes, and the node that sends them. The errors are those of
/// PieceFetch::Next and of the writer; Usage if the base needs a newer program. Requires: there is a base.
[[nodiscard]] Status CopyBase(
    client::Client* client, const std::function<Micros()>& now, const BackupNodes& nodes,
    backup::FileWriter* writer,
    const std::function<void(std::uint64_t done, std::uint64_t all, NodeId node)>& progress);

}  // namespace cairn::cli
