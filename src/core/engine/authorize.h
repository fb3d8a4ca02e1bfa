#pragma once
// Checks the permission of a new call, and sets the author under which a write enters the chain.
// Without keys, any client that connects may do anything but change users, and has no author.

#include "core/access/caller_table.h"
#include "core/engine/clients.h"

namespace cairn::engine {

/// Returns the errors of CallerTable::Refresh, api::CheckPermission and
/// CallerTable::CheckEdits. Otherwise sets a write's author and session.
[[nodiscard]] Status Authorize(const access::CallerTable& callers, InboundCall* call);

/// Removes the events from a TraceCall that its caller may not see. Ignores other calls.
void NarrowTrace(InboundCall* call);

}  // namespace cairn::engine
