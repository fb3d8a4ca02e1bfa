#pragma once
// Classifies and describes the calls of clients and their outcomes, for the report of a crash test.

#include <string>

#include "api/call.h"
#include "api/interception.h"

namespace cairn::node {

/// Describes a write. The name is empty for the cluster's own records, lease expiries and read-only transactions.
[[nodiscard]] api::CallRecord DescribeWrite(const Request& request, const std::string& prefix);

/// Describes a write, the first call of a read, or a call of a watch. The calls that continue a watch are notes,
/// and all other calls have an empty name. `is_native`: the call has arrived at the native port.
[[nodiscard]] api::CallRecord DescribeCall(const api::CallBody& call, bool is_native,
                                           const std::string& prefix);

/// Returns the outcome of a call that has a name. It is empty if a watch has received nothing.
[[nodiscard]] std::string DescribeReply(api::CallKind kind, const api::ReplyBody& reply);

}  // namespace cairn::node
