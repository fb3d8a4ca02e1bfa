#pragma once
// Keeps the receipt of one key from disclosing the other values of its transaction.

#include <string_view>

#include "core/chain/proof.h"

namespace cairn::chain {

/// If the receipt's request is a transaction with any value besides one put of `key`, replaces the
/// transaction with its digest and returns true. The outcome still has the hash of each written value.
bool HideOtherValues(std::string_view key, Proof* receipt);

}  // namespace cairn::chain
