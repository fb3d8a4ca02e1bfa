#pragma once
// Parses and formats transactions as JSON. A range has "to", "prefix": true or "from_key": true.
//
//   {"compare": [{"key": "a", "value": "1"}, {"key": "b", "version": 3, "is": ">"}],
//    "then":    [{"put": "a", "value": "2", "previous": true}, {"get": "b", "limit": 10}],
//    "else":    [{"get": "a"}, {"del": "b", "to": "c"}]}
//
// A put with "keep_value": true has no value, and a put with "keep_lease": true has no lease; the
// key must then exist. An operation can be a nested transaction: {"txn": {"compare": ...}}.
//
// A comparison has one of value, version, created, revision, lease. "is" is = (default), !=, <, >.

#include "api/transaction.h"
#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::json {

/// Returns kUsage if the JSON does not have the form above.
[[nodiscard]] Result<api::Transaction> ParseTransaction(const text::Json& json);
/// Keeps an unset shell variable from deleting every key: a range with an empty start needs `all`,
/// and any other span forbids it. Returns kUsage otherwise, and names the flag as `option`.
[[nodiscard]] Status CheckDeleteAll(const api::KeySpan& keys, bool all, const std::string& option);
[[nodiscard]] text::Json TransactionJson(const api::Transaction& transaction);
/// Returns the fields succeeded and results. Each result has count, more and entries.
[[nodiscard]] text::Json ResultJson(const api::TxnResult& result);

}  // namespace cairn::json
