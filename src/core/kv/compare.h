#pragma once
// Evaluates one comparison of a transaction (api/transaction.h).

#include "api/transaction.h"

namespace cairn::kv {

[[nodiscard]] bool CompareHolds(const api::Compare& compare, const api::Entry& entry);
/// Returns the result for an absent key, or for a range without keys.
[[nodiscard]] bool CompareHoldsWithoutKey(const api::Compare& compare);

}  // namespace cairn::kv
