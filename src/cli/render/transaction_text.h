#pragma once
// Transactions and their results as people read them.

#include <functional>
#include <string>

#include "api/transaction.h"

namespace cairn::cli {

/// Visits the operations that ran, with what each has returned.
void VisitParts(
    const api::Transaction& transaction, const api::TxnResult& result,
    const std::function<void(const api::TxnOperation& operation, const api::TxnPart& part)>& visit);
/// What one of them has returned: an entry a line, or a number.
[[nodiscard]] std::string PartText(const api::TxnOperation& operation, const api::TxnPart& part);
/// Whether it lacks something that was asked for, for want of room; and a sentence that says so.
[[nodiscard]] bool IsCut(const api::TxnOperation& operation, const api::TxnPart& part);
[[nodiscard]] std::string CutText(const api::TxnOperation& operation);

/// What a key has, where a condition did not hold: `found` is the result of a get of it.
[[nodiscard]] std::string CurrentText(const std::string& key, const api::TxnPart& found);

/// One line: if value("a") = "1" then put "a" = "2" else get "a".
[[nodiscard]] std::string TransactionText(const api::Transaction& transaction);

}  // namespace cairn::cli
