#pragma once
// Transactions and their results as bytes.
//
//   transaction  u8 version | comparisons | operations | operations otherwise
//   comparisons  u32 count, each: keys | u8 field | u8 relation | u64 number, or of values:
//                u32 length, value
//   operations   u32 count, each: u8 kind, then
//                1 get     keys | u64 limit | u8 flags (1: keys only, 2: count only, 4: at a revision) |
//                          with flag 4: u64 revision
//                2 put     u32 length, key | u64 lease | u8 flags (1: previous, 2: keep the value, 4: keep
//                          the lease) | without flag 2: u32 length, value
//                3 delete  keys | u8 flags (1: previous)
//                4 txn     comparisons | operations | operations otherwise
//   keys         u8 1 if it is a range, else 0 | u32 length, from | of a range: u32 length, to
//
// The version is 2 if the key of any put lies in the range of any delete, else 1. Older programs wrote
// 1 there, too, and such a delete could leave keys behind; their blocks replay as they were applied.
//
// Older programs refuse version 2, the flags 4 of a get, 2 and 4 of a put, and kind 4, and so the block:
// they go on when they are of this version, too.
//
// The bytes are part of the chain's format: the value of a kTxn request. A block commits to the
// digest of each value in them, not to the values themselves (core/chain/merkle.h), so that a value can
// be redacted later.

#include <string>
#include <string_view>

#include "api/transaction.h"
#include "base/common/status.h"

namespace cairn::api {

/// Returns what a decoded transaction holds instead of the value of a put or a comparison.
using ValueForm = std::string (*)(std::string_view value);
inline std::string OmitValue(std::string_view /*value*/) { return {}; }

[[nodiscard]] std::string EncodeTransaction(const Transaction& transaction);
/// Usage, with a sentence, if the bytes are not exactly one transaction that CheckTransaction allows.
[[nodiscard]] Result<Transaction> DecodeTransaction(std::string_view bytes,
                                                    ValueForm form = nullptr);
/// Like DecodeTransaction without CheckTransaction, for a transaction that was applied before.
[[nodiscard]] Result<Transaction> DecodeUncheckedTransaction(std::string_view bytes,
                                                             ValueForm form = nullptr);

/// The value of an answer to a transaction.
[[nodiscard]] std::string EncodeResult(const TxnResult& result);
/// Usage if the bytes are no result.
[[nodiscard]] Result<TxnResult> DecodeResult(std::string_view bytes);

}  // namespace cairn::api
