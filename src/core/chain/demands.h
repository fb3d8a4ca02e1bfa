#pragma once
// Joins the parts of a range, and checks that verified proofs answer the user's question.

#include <optional>
#include <string>
#include <vector>

#include "core/chain/proof_check.h"

namespace cairn::chain {

/// One proof, or the parts of one range in their order. They get one verdict.
struct ProofGroup {
  std::vector<const Proven*> parts;
  Status status = {};  ///< kIntegrity if a part is missing, repeated or of another revision.

  /// Returns true if it shows entries or changes, and all its heads have a later revision.
  [[nodiscard]] bool IsOfThePast() const;
  /// Returns true if the range goes on in a part that was not given.
  [[nodiscard]] bool IsPartial() const;
};
/// Puts each proof into one group. The order of the proofs does not matter.
[[nodiscard]] std::vector<ProofGroup> GroupParts(const std::vector<const Proven*>& proofs);

/// Returns kIntegrity if a recovery has ended the proof's history, whose nodes can still sign new dates.
[[nodiscard]] Status CheckNotRecovered(const Proven& proven);

struct Demands {
  bool newest = false;
  std::optional<std::string> prefix = {};
  std::vector<std::string> absent = {};
  bool append_only = false;
};
/// Returns kIntegrity if the group is broken or fails a demand, and kUsage if it is of the wrong kind.
[[nodiscard]] Status CheckDemands(const Demands& demands, const ProofGroup& group);
/// Returns the part that covers the key, if there is one, and otherwise any part.
[[nodiscard]] const Proven& PartWithKey(const ProofGroup& group, std::string_view key);

}  // namespace cairn::chain
