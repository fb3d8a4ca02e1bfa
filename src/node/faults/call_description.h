#pragma once
// Classifies and describes the calls of clients and their outcomes, for the report of a crash test.

#include <string>
#include <vector>

#include "api/call.h"
#include "api/transaction.h"
#include "proto/crashtest/crashtest.pb.h"

namespace cairn::node {

/// Describes a write. The name is empty for the cluster's own records, lease expiries and read-only transactions.
[[nodiscard]] crashtest::CallRecord DescribeWrite(const Request& request,
                                                  const std::string& prefix);

/// Describes a write, a keep-alive, the first call of a read, or a call of a watch. The calls that continue a
/// watch are notes, and all other calls have an empty name. `is_native`: the call has arrived at the native port.
[[nodiscard]] crashtest::CallRecord DescribeCall(const api::CallBody& call, bool is_native,
                                                 const std::string& prefix);

/// Returns the keys of a serializable read of the present, if the node can serve it from the past instead.
[[nodiscard]] std::vector<api::KeySpan> KeysOfSerializableRead(const api::CallBody& call,
                                                               bool is_native);

/// Sets `has_failed`, and the outcome unless the record has one. It stays empty if a watch has received nothing.
void DescribeReply(const api::ReplyBody& reply, crashtest::CallRecord* record);

}  // namespace cairn::node
