#pragma once
// Detects forks: two signed heads of one cluster that contradict each other, which means that the
// history was rewritten. Their two proofs form an evidence file that anybody can verify:
//
//   cairn-fork@v1
//   older <base64 of a proof file>
//   newer <base64 of a proof file, which shows the root that its history had at the older size>

#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "core/chain/proof.h"
#include "core/chain/proof_check.h"

namespace cairn::chain {

enum class HeadRelation {
  kSame,     ///< The heads are equal.
  kExtends,  ///< The older history is a prefix of the newer history.
  kForked,   ///< The heads contradict each other.
  kUnknown,  ///< The newer proof does not show the root at the older size.
};
/// Compares the heads of two proofs that were verified with the same cluster key. Requires: `older`
/// has no more blocks than `newer`.
[[nodiscard]] HeadRelation CompareHeads(const VerifiedProof& older, const VerifiedProof& newer);
/// Returns the members that signed both heads with the same key. In a fork, these are at fault.
[[nodiscard]] std::vector<NodeId> CommonSigners(const VerifiedProof& first,
                                                const VerifiedProof& second);

struct ForkEvidence {
  Proof older;
  Proof newer;
};
[[nodiscard]] std::string FormatFork(const ForkEvidence& fork);
/// Parses the output of FormatFork. Returns kIntegrity for any other input.
[[nodiscard]] Result<ForkEvidence> ParseFork(std::string_view file);

}  // namespace cairn::chain
