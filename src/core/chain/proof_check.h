#pragma once
// Checks proof files (core/chain/proof.h) against a cluster key, without a cluster.
//
// The key names the block with the first list of signers, and the proof leads from there to its
// head: in each leg a majority of the signers known so far signed a head, and blocks in that head
// change who signs. So each list is vouched for by a majority of the one before. After the loss of
// a majority of the keys nobody can do that, and the user must name the block (core/chain/recovery.h). It is
// the first step of its leg, or follows the block of the cluster key in the first leg.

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

struct Proven;

/// What the user knows.
struct Trusted {
  std::string cluster_key;
  /// Slots and hashes of blocks that name new signers by an operator's decision.
  std::set<std::pair<Slot, Hash>> recoveries = {};
  /// Ends the error that asks the user to accept a recovery: where else he must name it.
  std::string advice = {};
  // Only Audit (core/chain/audit.h) uses the rest.
  std::shared_ptr<const Proven> kept = nullptr;  ///< A file that the user has verified earlier.
  std::set<std::uint64_t> unlinked = {};  ///< Sizes of heads from which a proof needs no path.
};

struct ProvenRequest {
  std::uint32_t index = 0;
  bool shown = true;  ///< False: `request` has no value.
  Request request;
  Hash
      digest;  ///< SHA-256 of the value; of a transaction: of its committed form (core/chain/record.h).
};

/// A list of signers on the way from the cluster key to a proof's head.
struct ProvenList {
  Slot slot = 0;
  Hash hash;
  Micros time = 0;
  Slot previous = 0;  ///< The slot of the list before it, which a recovery may leave out.
  Signers signers;
  bool accepted = false;      ///< The user has named its block, so no signature confirms it.
  bool shares_block = false;  ///< If it is also accepted, it is in a closing block.
  std::size_t leg = 0;
  std::size_t confirmed_by = 0;  ///< The index of the list that signed the head of its leg.
};

struct ListSummary {
  Slot slot = 0;
  std::vector<NodeId> nodes = {};
};

/// How a proof continues the file that the auditor has kept, directly or through other proofs.
struct Continuation {
  std::uint64_t size = 0;                    ///< Of the kept head.
  ListSummary list = {};                     ///< The last list of signers in the kept file.
  std::optional<ListSummary> smallest = {};  ///< Of the later lists.
  std::vector<std::uint64_t> unlinked = {};  ///< Sizes of the heads on the way that had no path.
  Revision next_revision = 0;                ///< See Audit::NextRevision.
  std::optional<Recovery> recovery = {};     ///< The last one that the kept file claims.
  Head base = {};      ///< The head that the proof was checked against: the kept one, or a proof's.
  Slot base_list = 0;  ///< The slot of the list from which the proof's lists were confirmed.
  Slot last_list = 0;  ///< The slot of the list that signed the proof.
};

struct Proven {
  SignedHead head;
  Signers signers;  ///< All who could have signed it, as far as the proof says.
  BlockHeader block;
  Hash hash;
  std::optional<ProvenRequest> request;
  OlderRoot older;  ///< The proof of a head may show one.
  std::optional<Statement> statement = {};
  std::vector<ProvenList> lists = {};
  // These slots are 0 if there is no such block. CheckAgainstKnownHead (core/chain/known_head.h) updates them.
  Slot abandoned = 0;   ///< A recovery that this history lacks, although it is longer.
  Slot superseded = 0;  ///< An accepted recovery after the head.
  Slot retired = 0;     ///< A change of keys after the head, and the time of its block.
  Micros retired_time = 0;
  // CheckAgainstKnownHead also sets these.
  bool is_older = false;        ///< Than the known head.
  bool is_untied = false;       ///< Nothing shows that both heads are of one history.
  bool is_unconfirmed = false;  ///< No majority of the known head's keys confirms the later keys.
  OlderRoot after = {};         ///< As in the proof.
  std::optional<Continuation> continued = {};  ///< Set by Audit::Check.

  /// Returns the root that the history had at this size, if the proof shows it.
  [[nodiscard]] std::optional<Hash> RootAt(std::uint64_t size) const;
  /// Returns true if the history has this slot, and the proof shows that this list is not there.
  [[nodiscard]] bool Lacks(Slot list_slot, const Hash& list_hash) const;
};

/// The key that the proof itself names, and all recoveries in it: what a person compares with the
/// key that he knows.
[[nodiscard]] Trusted ClaimedBy(const Proof& proof);
/// Returns the renewal before which the proof leaves out the lists of signers, if there is one. Its step is
/// the second one of the first leg.
[[nodiscard]] std::optional<Recovery> RenewalOf(const Proof& proof);
/// Integrity with a sentence about the first thing that is wrong.
[[nodiscard]] Result<Proven> CheckProof(const Proof& proof, const Trusted& trusted);
/// The slot to which the cluster was restored, if `later` has an accepted closing block that cuts off a
/// part of the history that `earlier` has `proven`. Requires: both proofs were checked.
[[nodiscard]] std::optional<Slot> RestoredBelow(const Proof& later, const Trusted& accepted,
                                                const Proof& earlier, const Proven& proven);

}  // namespace cairn::chain
