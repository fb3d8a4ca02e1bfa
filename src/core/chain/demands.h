#pragma once
// Groups the parts of multi-part proofs, and checks that verified proofs show what the user demands
// (--newest, --absent and so on). A genuine proof may still answer a different question.

#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/chain/proof_check.h"

namespace cairn::chain {

/// An inclusive range of revisions.
using RevisionGap = std::pair<Revision, Revision>;

/// A single proof, or the ordered parts of one key range, which pass or fail together. In an audit
/// (audit.h), all proofs of one range's changes form one group. The proofs are not owned.
struct ProofGroup {
  std::vector<const VerifiedProof*> parts;
  Status status = {};  ///< kIntegrity if a part is missing, repeated or at another revision.
  /// Proofs from reruns of an audit job. `parts` show all their changes, so demands ignore them.
  std::vector<const VerifiedProof*> repeats = {};

  /// Returns the parts, followed by the repeats.
  [[nodiscard]] std::vector<const VerifiedProof*> All() const;
  /// Returns the parts of the group's last proof.
  [[nodiscard]] std::span<const VerifiedProof* const> LastProof() const;
  /// Returns the revisions that an audit skips between two proofs, or after its kept file.
  [[nodiscard]] std::vector<RevisionGap> Gaps() const;
  /// Returns the events that delete a key or overwrite the key of an earlier event.
  [[nodiscard]] std::vector<const StatementEvent*> Rewrites() const;
  /// Returns the first revision after which a part reports a restore, or 0.
  [[nodiscard]] Revision SkippedAfter() const;
  /// Returns true if the last proof shows entries or changes at an older revision than its heads'.
  [[nodiscard]] bool IsHistorical() const;
  /// Returns true if the parts do not form a complete range.
  [[nodiscard]] bool IsPartial() const;
};
/// Puts each proof into one group. The order of the proofs does not matter.
[[nodiscard]] std::vector<ProofGroup> GroupParts(const std::vector<const VerifiedProof*>& proofs);

/// Returns kIntegrity if a recovery has abandoned the proof's history or replaced its keys. The old
/// nodes can still sign heads with fresh timestamps.
[[nodiscard]] Status CheckNotRecovered(const VerifiedProof& verified);

/// The user's demands, as set by the command-line flags of the same meaning.
struct Demands {
  bool newest = false;  ///< The proof is for its head's revision, and no known head is newer.
  std::optional<std::string> prefix = {};  ///< The proof covers all keys with this prefix.
  std::vector<std::string> absent = {};    ///< These keys do not exist.
  bool append_only = false;                ///< No key was ever overwritten or deleted.
  /// The proof is for this revision. If unset, `absent` and `append_only` imply `newest`.
  std::optional<Revision> at = {};
  std::set<std::pair<Revision, std::string>> accepted_changes = {};  ///< Exempt from `append_only`.
  std::vector<RevisionGap> accepted_gaps = {};  ///< Revisions that no proof has to show.
};
/// Returns kIntegrity if the group's status is an error or a demand is not met. Returns kUsage if a
/// demand does not apply to this kind of proof.
[[nodiscard]] Status CheckDemands(const Demands& demands, const ProofGroup& group);
/// Returns the part that covers `key`, or an arbitrary part if none does.
[[nodiscard]] const VerifiedProof& FindPartForKey(const ProofGroup& group, std::string_view key);

}  // namespace cairn::chain
