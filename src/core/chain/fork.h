#pragma once
// Compares heads of one cluster. Two heads that exclude each other are a fork: somebody rewrote the
// history. Their proofs together are evidence that anybody can check:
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

enum class Kinship {
  kSame,       ///< The two heads are one.
  kContinues,  ///< The newer history begins with the older one.
  kForked,     ///< They exclude each other.
  kUnknown,    ///< The newer proof does not show the root at the older size.
};
/// Both must be proven against one cluster key. Requires: `older` has no more blocks than `newer`.
[[nodiscard]] Kinship Compare(const Proven& older, const Proven& newer);
/// The members whose key signed both heads. If these form a fork, they signed two histories.
[[nodiscard]] std::vector<NodeId> SignersOfBoth(const Proven& one, const Proven& other);

struct Fork {
  Proof older;
  Proof newer;
};
[[nodiscard]] std::string FormatFork(const Fork& fork);
/// Integrity with a sentence if the bytes are not what FormatFork returns for some proofs.
[[nodiscard]] Result<Fork> ParseFork(std::string_view file);

}  // namespace cairn::chain
