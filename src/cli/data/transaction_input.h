#pragma once
// Transactions as people write them. The input is JSON (transaction_json.h), or has the form of
// etcdctl: comparisons, an empty line, operations, an empty line, operations for the other case:
//
//   value("a") = "1"
//
//   put a 2
//
//   get a
//
// Lines may be indented, and those that begin with # count as not written. Mistakes are Usage, in
// the form of base/text/mistake.h.

#include <string_view>

#include "api/transaction.h"
#include "base/common/status.h"
#include "base/text/lines.h"

namespace cairn::cli {

[[nodiscard]] Result<api::Transaction> ParseTransaction(std::string_view bytes);

/// put KEY VALUE, get KEY or del KEY, with --to END and the options that etcdctl has for them.
/// Unlike etcdctl, it refuses a second key, which is often the rest of a key that lacks its quotes.
[[nodiscard]] Result<api::TxnOperation> ParseOperation(const text::Line& line);

}  // namespace cairn::cli
