#pragma once
// Redacts a receipt, so that the proof of one key does not disclose its transaction's other values.

#include <string_view>

#include "core/chain/proof.h"

namespace cairn::chain {

/// If the receipt's request is a transaction with any value besides one put of `key`, replaces the
/// transaction with its digest and returns true. The outcome still shows each written value's hash.
bool HideOtherValues(std::string_view key, Proof* receipt);

}  // namespace cairn::chain
