#include "core/chain/merkle.h"

#include <string_view>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "core/chain/record.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

using std::string_view_literals::operator""sv;

constexpr std::size_t kLeafLengthBytes = 4;

}  // namespace

Hash MerkleRoot(std::vector<Hash> leaves) {
  if (leaves.empty()) {
    return Sha256(std::string_view{});
  }
  // Level by level. A node without a right neighbour moves up unchanged, which gives the tree of
  // the largest powers of two.
  for (std::vector<Hash>& level = leaves; level.size() > 1; level.resize((level.size() + 1) / 2)) {
    for (std::size_t i = 0; i < level.size(); i += 2) {
      level[i / 2] = i + 1 == level.size()
                         ? level[i]
                         : Sha256({"\x01"sv, ViewOf(level[i].bytes), ViewOf(level[i + 1].bytes)});
    }
  }
  return leaves.front();
}

std::vector<Hash> RequestLeaves(const std::vector<PlacedRecord>& records) {
  std::vector<Hash> leaves;
  leaves.reserve(records.size());
  for (const auto& [record, value_bytes, committed] : records) {
    CAIRN_CHECK(record.size() >= value_bytes + kLeafLengthBytes, "a record holds its value");
    if (IsHidden(record)) {
      leaves.push_back(LeafOfHidden(record));
      continue;
    }
    const Hash value = Sha256(committed.empty() ? record.substr(record.size() - value_bytes)
                                                : std::string_view(committed));
    const std::string_view begin = record.substr(0, record.size() - value_bytes - kLeafLengthBytes);
    // The digest's length replaces the value's.
    leaves.push_back(Sha256({"\x00"sv, begin, "\x20\x00\x00\x00"sv, ViewOf(value.bytes)}));
  }
  return leaves;
}

Hash RequestsRoot(const std::vector<PlacedRecord>& records) {
  return MerkleRoot(RequestLeaves(records));
}

}  // namespace cairn::chain
