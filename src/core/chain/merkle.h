#pragma once
// The Merkle tree over a block's requests, in the style of RFC 6962, section 2.1: a leaf is
// SHA-256(0x00 || entry), a node SHA-256(0x01 || left || right), the left subtree of n entries
// holds the largest power of two below n, the root of no entries is SHA-256 of nothing.
//
// The entry of a request is its record (see record.h) with the SHA-256 of the value in place of the
// value: a value can be redacted later while the chain still verifies. A transaction has several
// values, so its entry has the SHA-256 of its committed form (see record.h).

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"

namespace cairn::chain {

/// A request's record as it stands in a block. It ends with the value's length and the value, which
/// has `value_bytes`.
struct PlacedRecord {
  std::string_view record;
  std::size_t value_bytes = 0;
  std::string committed = {};  ///< CommittedForm(request); empty: the value itself.
};

[[nodiscard]] Hash MerkleRoot(std::vector<Hash> leaves);
/// The leaves of a block's requests, and the root over them.
[[nodiscard]] std::vector<Hash> RequestLeaves(const std::vector<PlacedRecord>& records);
[[nodiscard]] Hash RequestsRoot(const std::vector<PlacedRecord>& records);

}  // namespace cairn::chain
