#pragma once
// Stores the cluster key with which a node has joined (node/start/join.h). While it joins, the node
// has to trust a peer that the key belongs to the cluster. So the file `joined-key` keeps the key,
// across restarts, until the node's own chain confirms it. Without the file nothing is checked.

#include <string>

#include "base/common/status.h"
#include "storage/directory/data_directory.h"

namespace cairn::node {

/// Durably write and delete the file.
[[nodiscard]] Status SaveJoinedKey(const storage::DataDirectory& directory, const std::string& key);
[[nodiscard]] Status DeleteJoinedKey(const storage::DataDirectory& directory);

/// Deletes the file if it contains `chain_key`. Returns kIntegrity and keeps the file if it
/// contains another key. Does nothing if there is no file, or if `chain_key` is empty.
[[nodiscard]] Status ConfirmJoinedKey(const storage::DataDirectory& directory,
                                      const std::string& chain_key);

}  // namespace cairn::node
