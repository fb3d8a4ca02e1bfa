#pragma once
// A request's leaf by the letter of its description (src/core/chain/merkle.h), one step after the other.

#include <string>
#include <vector>

#include "base/common/coding.h"
#include "core/chain/merkle.h"
#include "core/chain/record.h"
#include "core/chain/sha256.h"

namespace cairn::chain {

inline std::string BytesOf(const Hash& hash) { return {hash.bytes.begin(), hash.bytes.end()}; }

inline Hash RequestLeaf(const Request& request) {
  Writer entry;
  entry.U8(0x00);
  AppendRecord(entry, request, BytesOf(Sha256(request.value)));
  return Sha256(entry.bytes());
}

inline Hash RootOfLeaves(const std::vector<Request>& requests) {
  std::vector<Hash> leaves;
  leaves.reserve(requests.size());
  for (const Request& request : requests) {
    leaves.push_back(RequestLeaf(request));
  }
  return MerkleRoot(std::move(leaves));
}

/// Leaves of any tree.
inline std::vector<Hash> Leaves(std::size_t count) {
  std::vector<Hash> leaves;
  for (std::size_t i = 0; i < count; ++i) {
    leaves.push_back(Sha256({std::string(1, '\0'), "entry " + std::to_string(i)}));
  }
  return leaves;
}

}  // namespace cairn::chain
