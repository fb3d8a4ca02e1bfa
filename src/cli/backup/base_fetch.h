#pragma once
// Copies the base checkpoint from the nodes into a backup file (item_fetcher.h). The index is
// verified against the digest, and each part against the index.

#include <cstdint>
#include <functional>

#include "cli/backup/backup_nodes.h"
#include "formats/backup/file_writer.h"

namespace cairn::cli {

/// Writes `nodes.base`, which must exist, and calls `progress` after each part with byte counts and
/// the sending node. Returns the errors of ItemFetcher::Next and of the writer, kIntegrity if the
/// index is invalid, and kUsage if the base needs a newer release.
[[nodiscard]] Status CopyBase(
    client::Client* client, const std::function<Micros()>& now, const BackupNodes& nodes,
    backup::FileWriter* writer,
    const std::function<void(std::uint64_t done, std::uint64_t total, NodeId node)>& progress);

}  // namespace cairn::cli
