#pragma once
// Encodes and decodes transactions and their results.
//
//   transaction  u8 version | comparisons | operations (then) | operations (otherwise)
//   comparisons  u32 count, each: keys | u8 field | u8 relation | u64 number, or for kValue:
//                u32 length, value
//   operations   u32 count, each: u8 tag, then
//                1 get     keys | u64 limit | u8 flags (1: keys only, 2: count only,
//                          4: at a revision) | with flag 4: u64 revision
//                2 put     u32 length, key | u64 lease | u8 flags (1: previous, 2: keep the value,
//                          4: keep the lease) | without flag 2: u32 length, value
//                3 delete  keys | u8 flags (1: previous)
//                4 txn     comparisons | operations (then) | operations (otherwise)
//   keys         u8 1 for a range, else 0 | u32 length, from | for a range: u32 length, to
//
// The version is 2 if any put's key lies in any delete's range, else 1. Older releases always wrote
// 1, and such a delete could leave keys behind; their blocks replay as they were applied.
//
// Older releases reject a block with version 2, tag 4, flag 4 of a get, or flag 2 or 4 of a put,
// and continue once they are upgraded.
//
// This encoding is the value of a kTxn request, and so part of the chain's format. A block commits
// to the digest of each value instead of the value (core/chain/merkle.h), which allows redaction.

#include <string>
#include <string_view>

#include "api/transaction.h"
#include "base/common/status.h"

namespace cairn::api {

/// Maps the value of a put or comparison to what the decoded transaction holds in its place.
using ValueMapper = std::string (*)(std::string_view value);
inline std::string OmitValue(std::string_view /*value*/) { return {}; }

[[nodiscard]] std::string EncodeTransaction(const Transaction& transaction);
/// Returns kUsage unless the bytes are exactly one transaction that passes CheckTransaction.
[[nodiscard]] Result<Transaction> DecodeTransaction(std::string_view bytes,
                                                    ValueMapper map_value = nullptr);
/// Like DecodeTransaction without CheckTransaction, for a transaction that was applied before.
[[nodiscard]] Result<Transaction> DecodeUncheckedTransaction(std::string_view bytes,
                                                             ValueMapper map_value = nullptr);

/// Returns the Answer::value of a transaction.
[[nodiscard]] std::string EncodeResult(const TxnResult& result);
/// Returns kUsage if the bytes are malformed.
[[nodiscard]] Result<TxnResult> DecodeResult(std::string_view bytes);

}  // namespace cairn::api
