#pragma once
// The verbs that read keys, now or in the past, and those that write without a transaction.

#include <cstdint>
#include <optional>
#include <string>

#include "cli/invocation.h"

namespace cairn::cli {

/// A value of "-" means standard input to its end.
int RunPut(const Invocation& verb, const std::string& key, const std::string& value);
int RunDel(const Invocation& verb, const std::string& key);
/// `raw`: prints the bytes without a newline. `stale_node`: reads this node's own state, if not 0.
int RunGet(const Invocation& verb, const std::string& key, bool raw, NodeId stale_node);
/// Prints the value that a key had. `call`: of one key, with the view kAt.
int RunGetAt(const Invocation& verb, const api::RangeCall& call, bool raw, NodeId stale_node);
/// Prints one entry per line: key and value, or the key alone; or only their number.
int RunRange(const Invocation& verb, const api::RangeCall& range, NodeId stale_node,
             bool descending);
int RunHistory(const Invocation& verb, const std::string& key, std::uint64_t limit);
/// Ends reads of the store as it was before this revision (api/compaction.h).
int RunCompact(const Invocation& verb, Revision first);
/// Prints the changes of a range as they come, from revision `first` on (nothing: from now on), until
/// the process is ended. `previous`: with what was there before.
int RunWatch(const Invocation& verb, api::RangeCall range, const std::optional<Revision>& first,
             bool previous);

}  // namespace cairn::cli
