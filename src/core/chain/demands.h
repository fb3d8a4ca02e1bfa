#pragma once
// Joins the parts of a range, and checks that verified proofs answer the user's question.

#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/chain/proof_check.h"

namespace cairn::chain {

/// The first and the last of some revisions.
using RevisionGap = std::pair<Revision, Revision>;

/// One proof, or the parts of one range in their order. They get one verdict. In an audit
/// (core/chain/audit.h), all proofs of the changes of one range form one group.
struct ProofGroup {
  std::vector<const Proven*> parts;
  Status status = {};  ///< kIntegrity if a part is missing, repeated or of another revision.
  /// Proofs from a repeated run of an audit job. `parts` show all their changes, so no demand judges them.
  std::vector<const Proven*> repeats = {};

  /// Returns the parts, followed by the repeats.
  [[nodiscard]] std::vector<const Proven*> All() const;
  /// Returns the parts of the group's last proof.
  [[nodiscard]] std::span<const Proven* const> LastProof() const;
  /// Returns the revisions that an audit skips between two proofs, or after its kept file.
  [[nodiscard]] std::vector<RevisionGap> Gaps() const;
  /// Returns all deletes, and all puts of keys that an earlier event has.
  [[nodiscard]] std::vector<const StatedEvent*> Rewrites() const;
  /// Returns the first revision after which a part reports a restore, or 0.
  [[nodiscard]] Revision SkippedAfter() const;
  /// Returns true if the last proof shows entries or changes, and all its heads have a later revision.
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
  std::optional<Revision> at = {};  ///< Without it, `absent` and `append_only` imply `newest`.
  std::set<std::pair<Revision, std::string>> accepted_changes = {};  ///< Revisions and keys.
  std::vector<RevisionGap> accepted_gaps = {};
};
/// Returns kIntegrity if the group is broken or fails a demand, and kUsage if it is of the wrong kind.
[[nodiscard]] Status CheckDemands(const Demands& demands, const ProofGroup& group);
/// Returns the part that covers the key, if there is one, and otherwise any part.
[[nodiscard]] const Proven& PartWithKey(const ProofGroup& group, std::string_view key);

}  // namespace cairn::chain
