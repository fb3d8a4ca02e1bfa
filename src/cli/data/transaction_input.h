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

/// What a second word behind get or del is.
enum class SecondKey {
  kEndsRange,  ///< As for etcdctl.
  kIsMistake,  ///< Likely a part of a key that lacks its quotes; a range needs an option.
};

/// put KEY VALUE, get KEY or del KEY, with --to END and the options that etcdctl has for them.
[[nodiscard]] Result<api::TxnOperation> ParseOperation(const text::Line& line, SecondKey second);

}  // namespace cairn::cli
