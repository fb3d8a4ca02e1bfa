#pragma once
// Implements the commands that read keys, and those that write without a transaction. Each function
// prints its result and returns the exit code.

#include <cstdint>
#include <optional>
#include <string>

#include "cli/common/invocation.h"

namespace cairn::cli {

/// Reads the value from standard input if `value` is "-".
int RunPut(const Invocation& command, const std::string& key, const std::string& value);
int RunDel(const Invocation& command, const std::string& key);
/// Prints a value, without a newline if `raw`. A nonzero `stale_node` answers from its local state.
int RunGet(const Invocation& command, const std::string& key, bool raw, NodeId stale_node);
/// Prints a past value of a key. `call` must cover one key and have the view kAt.
int RunGetAt(const Invocation& command, const api::RangeCall& call, bool raw, NodeId stale_node);
/// Prints one line per entry, or only the count if the call asks for that.
int RunRange(const Invocation& command, const api::RangeCall& range, NodeId stale_node,
             bool descending);
int RunHistory(const Invocation& command, const std::string& key, std::uint64_t limit);
/// Makes the revisions before `first` unreadable (api/compaction.h).
int RunCompact(const Invocation& command, Revision first);
/// Prints the changes of a range from revision `first` (default: the next change) until the process
/// is stopped or an error occurs. `previous` adds the replaced values.
int RunWatch(const Invocation& command, api::RangeCall range, const std::optional<Revision>& first,
             bool previous);

}  // namespace cairn::cli
