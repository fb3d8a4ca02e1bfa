#pragma once
// What `cairn restore` and `cairn recover` both say of the cluster that they have made.

#include <string>

#include "offline/new_cluster.h"
#include "text/json.h"

namespace cairn::offline {

/// A path as one word of a command that a person copies.
[[nodiscard]] std::string ShellWord(const std::string& word);
/// What operators and clients must know: whole lines.
[[nodiscard]] std::string ConsequencesText(const NewCluster& made);
/// Fields: tip revision time slot hash new_revision cluster_key accept_recovery recoveries nodes.
[[nodiscard]] text::Json NewClusterJson(const NewCluster& made);

}  // namespace cairn::offline
