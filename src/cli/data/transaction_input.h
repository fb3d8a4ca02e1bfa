#pragma once
// Parses the transactions that people write. The input is JSON (api/json/transaction_json.h), or
// has etcdctl's three parts: comparisons, operations on success, and operations on failure.
//
//   value("a") = "1"
//
//   put a 2
//
//   get a
//
// Lines may be indented, and lines that begin with # are ignored. Invalid input yields kUsage, with
// a message in the format of base/text/input_error.h.

#include <string_view>

#include "api/transaction.h"
#include "base/common/status.h"
#include "base/text/lines.h"

namespace cairn::cli {

[[nodiscard]] Result<api::Transaction> ParseTransaction(std::string_view bytes);

/// Parses put KEY VALUE, get KEY or del KEY, with --to END and etcdctl's options. Unlike etcdctl,
/// rejects a second key, which is often the rest of a key that lacks its quotes.
[[nodiscard]] Result<api::TxnOperation> ParseOperation(const text::Line& line);

}  // namespace cairn::cli
