#pragma once
// Formats what `cairn restore`, `cairn recover` and `cairn import` report about the new cluster.

#include <string>
#include <vector>

#include "base/text/json.h"
#include "offline/new_cluster.h"

namespace cairn::offline {

/// Quotes `word` for a shell, if it needs quoting.
[[nodiscard]] std::string ShellQuote(const std::string& word);
/// Returns one line for each directory, with the command that starts its node.
[[nodiscard]] std::string StartCommandsText(const std::vector<NewDirectory>& directories);
/// Returns an array of objects with the fields id, incarnation, directory and role.
[[nodiscard]] text::Json DirectoriesJson(const std::vector<NewDirectory>& directories);
/// Returns the lines that explain the consequences for operators and clients.
[[nodiscard]] std::string ConsequencesText(const NewCluster& cluster, bool has_keys);
/// Returns an object with the fields tip, revision, time, slot, hash, base, new_revision,
/// cluster_key, accept_recovery, recoveries, nodes and nodes_before.
[[nodiscard]] text::Json NewClusterJson(const NewCluster& cluster);

}  // namespace cairn::offline
