#pragma once
// Verifies proof files (proof.h) offline, given only the cluster key.
//
// The key identifies the block with the first signer list, and the proof's legs lead from there to
// its head. In each leg, a majority of the signers known so far has signed a head, and blocks under
// that head change the signers. So a majority of an earlier list confirms each list. If a majority
// of the keys is lost, the user must accept the block with the new list explicitly (recovery.h).
// That block is the first step of its leg; in the first leg it follows the cluster key's block.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/common/block.h"
#include "base/common/signers.h"
#include "core/chain/head.h"
#include "core/chain/proof.h"
#include "core/chain/recovery.h"

namespace cairn::chain {

struct VerifiedProof;

/// What the user trusts before any proof is verified.
struct TrustAnchors {
  std::string cluster_key;
  /// The slots and hashes of the recovery blocks that the user has accepted.
  std::set<std::pair<Slot, Hash>> recoveries = {};
  /// Appended to the error that asks the user to accept a recovery, to say where else to pass it.
  std::string advice = {};
  // Only Audit (audit.h) uses the remaining fields.
  /// A proof that was verified earlier.
  std::shared_ptr<const VerifiedProof> kept_proof = nullptr;
  std::set<std::uint64_t> unlinked_sizes = {};  ///< Sizes of heads that need no consistency path.
};

struct VerifiedRequest {
  std::uint32_t index = 0;
  bool shown = true;  ///< If false, the value of `request` is hidden and empty.
  Request request;
  /// SHA-256 of the value, or of a transaction's committed form (record.h).
  Hash digest;
};

/// A signer list on the way from the cluster key to a proof's head.
struct VerifiedList {
  Slot slot = 0;
  Hash hash;
  Micros time = 0;
  Slot previous = 0;  ///< The slot of the previous list, which the proof may omit at a recovery.
  Signers signers;
  bool accepted = false;      ///< Accepted by the user as a recovery, not confirmed by signatures.
  bool shares_block = false;  ///< The block has other requests. With `accepted`: a closing block.
  std::size_t leg = 0;
  std::size_t confirmed_by = 0;  ///< The index of the list that signed the head of its leg.
};

struct ListSummary {
  Slot slot = 0;
  std::vector<NodeId> nodes = {};
};

/// How a proof continues the file that the auditor has kept, directly or through other proofs.
struct Continuation {
  std::uint64_t kept_size = 0;                     ///< The size of the kept head.
  ListSummary kept_list = {};                      ///< The last signer list in the kept file.
  std::optional<ListSummary> smallest_list = {};   ///< The later list with the fewest signers.
  std::vector<std::uint64_t> unlinked_sizes = {};  ///< Sizes of the heads that had no path.
  Revision next_revision = 0;                      ///< See Audit::NextRevision.
  std::optional<RecoveryId> recovery = {};         ///< The last recovery that the kept file claims.
  /// The kept head, or an earlier proof's head, against which the proof was checked.
  Head baseline = {};
  Slot baseline_list = 0;  ///< The slot of the list from which the proof's lists were confirmed.
  Slot last_list = 0;      ///< The slot of the list that signed the proof.
};

/// What a proof establishes once CheckProof has accepted it.
struct VerifiedProof {
  SignedHead head;
  Signers signers;  ///< The signer list of `head`, according to the proof.
  BlockHeader block;
  Hash hash;
  std::optional<VerifiedRequest> request;
  OlderRoot older;  ///< Only the proof of a head can have an older root.
  std::optional<Statement> statement = {};
  std::vector<VerifiedList> lists = {};
  // These slots are 0 if there is no such block. CheckAgainstKnownHead (known_head.h) updates them.
  Slot abandoned_at = 0;   ///< A recovery that this history reaches past but does not contain.
  Slot superseded_at = 0;  ///< An accepted recovery after the head.
  /// The first key change after the head; `retired_time` is its block's time.
  Slot retired_at = 0;
  Micros retired_time = 0;
  // CheckAgainstKnownHead also sets these.
  bool is_older = false;        ///< The head is older than the known head.
  bool may_diverge = false;     ///< Nothing shows that both heads belong to one history.
  bool is_unconfirmed = false;  ///< No majority of the known head's keys confirms the later keys.
  OlderRoot after = {};         ///< Copied from Proof::after.
  std::optional<Continuation> continuation = {};  ///< Set by Audit::Check.

  /// Returns the root that the history had at this size, if the proof shows it.
  [[nodiscard]] std::optional<Hash> RootAt(std::uint64_t size) const;
  /// Returns true if the history covers `list_slot` and provably does not have that list there.
  [[nodiscard]] bool ExcludesList(Slot list_slot, const Hash& list_hash) const;
};

/// Returns the cluster key and the recoveries that the proof itself claims. They are unverified:
/// the user must compare them with trusted values.
[[nodiscard]] TrustAnchors ClaimedAnchors(const Proof& proof);
/// Returns the renewal (recovery.h) before which the proof omits signer lists, if there is one.
[[nodiscard]] std::optional<RecoveryId> FindRenewal(const Proof& proof);
/// Verifies a proof. Returns kIntegrity, describing the first defect, if the proof is invalid.
[[nodiscard]] Result<VerifiedProof> CheckProof(const Proof& proof, const TrustAnchors& trusted);
/// Returns the slot to which the cluster was restored if `later` has an accepted closing block that
/// cuts off part of the history of `earlier`. `verified` is the result of verifying `earlier`.
/// Requires: CheckProof accepted both proofs.
[[nodiscard]] std::optional<Slot> FindRestoredSlot(const Proof& later, const TrustAnchors& accepted,
                                                   const Proof& earlier,
                                                   const VerifiedProof& verified);

}  // namespace cairn::chain
