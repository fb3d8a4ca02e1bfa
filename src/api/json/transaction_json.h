#pragma once
// Transactions as JSON. A range has "to": END, "prefix": true or "from_key": true:
//
//   {"compare": [{"key": "a", "value": "1"}, {"key": "b", "version": 3, "is": ">"}],
//    "then":    [{"put": "a", "value": "2", "previous": true}, {"get": "b", "limit": 10}],
//    "else":    [{"get": "a"}, {"del": "b", "to": "c"}]}
//
// A put with "keep_value": true has no value, and one with "keep_lease" no lease: the key must exist, and
// these stay. An operation can be a transaction, too: {"txn": {"compare": ...}}.
//
// A comparison has one of value, version, created, revision, lease; `is` is one of = != < > (=).

#include "api/transaction.h"
#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::json {

/// Usage, with a sentence, if the JSON has another form.
[[nodiscard]] Result<api::Transaction> ReadTransaction(const text::Json& json);
/// An unset variable becomes an empty key, whose range may be the whole store. So a delete of such a range
/// needs `all`, and no other delete may have it. `option` is how the user writes `all`.
[[nodiscard]] Status CheckDeleteAll(const api::KeySpan& keys, bool all, const std::string& option);
[[nodiscard]] text::Json TransactionJson(const api::Transaction& transaction);
/// Fields: succeeded results. Each result has count, more and entries.
[[nodiscard]] text::Json ResultJson(const api::TxnResult& result);

}  // namespace cairn::json
