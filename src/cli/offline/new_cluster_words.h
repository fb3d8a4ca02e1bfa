#pragma once
// What `cairn restore`, `cairn recover` and `cairn import` say of the cluster that they have made.

#include <string>
#include <vector>

#include "base/text/json.h"
#include "cli/offline/new_cluster.h"

namespace cairn::offline {

/// A path as one word of a command that a person copies.
[[nodiscard]] std::string ShellWord(const std::string& word);
/// For each directory, the line with the command that starts its node.
[[nodiscard]] std::string StartLines(const std::vector<NewDirectory>& directories);
/// A list. Fields: id incarnation directory role.
[[nodiscard]] text::Json DirectoriesJson(const std::vector<NewDirectory>& directories);
/// What operators and clients must know: whole lines.
[[nodiscard]] std::string ConsequencesText(const NewCluster& made);
/// Fields: tip revision time slot hash new_revision cluster_key accept_recovery recoveries nodes nodes_before.
[[nodiscard]] text::Json NewClusterJson(const NewCluster& made);

}  // namespace cairn::offline
