#pragma once
// The cluster key by which a node has joined (node/start/join.h). At that time it has only a peer's word for the
// key. So the file `joined-key` in its directory keeps the key until the node's own chain shows it, also
// across restarts. A directory without that file is never compared with any key.

#include <string>

#include "base/common/status.h"
#include "storage/directory/data_directory.h"

namespace cairn::node {

/// Both are durable.
[[nodiscard]] Status NoteJoinedKey(const storage::DataDirectory& directory, const std::string& key);
[[nodiscard]] Status ForgetJoinedKey(const storage::DataDirectory& directory);

/// Forgets the noted key if it is that of the chain. Integrity, and nothing changes, if it is another one.
/// No effect if no key is noted, or if `of_chain` is empty.
[[nodiscard]] Status ConfirmJoinedKey(const storage::DataDirectory& directory,
                                      const std::string& of_chain);

}  // namespace cairn::node
