#pragma once
// Formats transactions and their results as text.

#include <functional>
#include <string>

#include "api/transaction.h"

namespace cairn::cli {

/// Calls `visit` for each operation that ran, with its result. A nested transaction precedes its
/// operations.
void VisitParts(
    const api::Transaction& transaction, const api::TxnResult& result,
    const std::function<void(const api::TxnOperation& operation, const api::TxnPart& part)>& visit);
/// Formats the result of one operation: one line per entry, or a count.
[[nodiscard]] std::string PartText(const api::TxnOperation& operation, const api::TxnPart& part);
/// Like PartText, but each line is a JSON object.
[[nodiscard]] std::string PartJsonLines(const api::TxnOperation& operation,
                                        const api::TxnPart& part);
/// Returns true if a size limit has truncated the result. TruncationText explains that to the user.
[[nodiscard]] bool IsTruncated(const api::TxnOperation& operation, const api::TxnPart& part);
[[nodiscard]] std::string TruncationText(const api::TxnOperation& operation);

/// Describes a key's current revision and value after a failed condition. `found` is a get of it.
[[nodiscard]] std::string CurrentValueText(const std::string& key, const api::TxnPart& found);

/// Returns one line, such as: if value("a") = "1" then put "a" = "2" else get "a".
[[nodiscard]] std::string TransactionText(const api::Transaction& transaction);

}  // namespace cairn::cli
