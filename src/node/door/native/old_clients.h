#pragma once
// Replies to older clients. These verify each block and each entry that they get, and silently drop a
// reply that they can't decode. Clients of protocol version 2 know few operations and no hidden requests.
// Clients of cluster version 1 know no value above 1 MiB and no later record of the cluster.

#include <optional>
#include <utility>

#include "api/call.h"
#include "node/door/door.h"

namespace cairn::door {

/// The blocks before the first one that a client of protocol version 2 can't decode. If that is the first block of the
/// part: a refusal that says so.
[[nodiscard]] api::ReplyBody ForOldClient(api::ChainPart part);

/// For ReturnAddress::txn_writes; nothing unless the call is a transaction.
[[nodiscard]] std::optional<std::pair<bool, bool>> WritingBranches(const api::CallBody& body);

/// What the client gets in place of a reply that is newer than the cluster version it speaks; nothing if it
/// can read the reply. Blocks have such requests hidden, and a large value makes the reply kTooLarge. But
/// that code says "not applied", so a transaction that may have written keeps its outcome, and its result
/// says that entries are missing.
[[nodiscard]] std::optional<api::ReplyBody> InOlderTerms(const ReturnAddress& to,
                                                         const api::ReplyBody& body);

}  // namespace cairn::door
