#pragma once
// Classifies and describes client calls and their outcomes, for the report of a crash test.
// `prefix` is the key prefix under test; a call that touches no key in it is marked as outside.

#include <string>
#include <vector>

#include "api/call.h"
#include "api/transaction.h"
#include "proto/crashtest/crashtest.pb.h"

namespace cairn::node {

/// Describes a write. The name is empty for the cluster's own records, lease expiries and read-only
/// transactions.
[[nodiscard]] crashtest::CallRecord DescribeWrite(const Request& request,
                                                  const std::string& prefix);

/// Describes a write, a keep-alive, the first call of a read, or a call of a watch. A call that
/// continues a watch has the kind NOTE, and all other calls have an empty name. `is_native` means
/// that the call arrived at the native port.
[[nodiscard]] crashtest::CallRecord DescribeCall(const api::CallBody& call, bool is_native,
                                                 const std::string& prefix);

/// Returns the keys of a serializable read of the current state, if the node can serve it from an
/// older revision instead. Otherwise returns no keys.
[[nodiscard]] std::vector<api::KeySpan> KeysOfSerializableRead(const api::CallBody& call,
                                                               bool is_native);

/// Sets `has_failed`, and the outcome unless the record has one. The outcome stays empty for a
/// watch that has received nothing.
void DescribeReply(const api::ReplyBody& reply, crashtest::CallRecord* record);

}  // namespace cairn::node
