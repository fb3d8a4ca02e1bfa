#pragma once
// Transactions as people write and read them. The input is JSON (transaction_json.h), or has the
// form of etcdctl: comparisons, an empty line, operations, an empty line, operations for the other
// case:
//
//   value("a") = "1"
//
//   put a 2
//
//   get a

#include <functional>
#include <string>
#include <string_view>

#include "api/transaction.h"
#include "common/status.h"

namespace cairn::cli {

/// Usage, with a sentence, if the text has neither form.
[[nodiscard]] Result<api::Transaction> ParseTransaction(std::string_view text);

/// put KEY VALUE, get KEY [END] or del KEY [END], with the options that etcdctl has for them (--prefix,
/// --lease ID …). Usage, with a sentence that begins with the number of the line, if it is nothing of that.
[[nodiscard]] Result<api::TxnOperation> ParseOperation(std::string_view line, std::size_t number);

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
