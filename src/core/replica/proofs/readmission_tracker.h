#pragma once
// Tracks, at the leader, the nodes that wait for readmission, and builds lists of signers.
//
// A serving cluster must be able to issue proofs, so a node regains its vote only when verifiers
// can reach its new key. First the chain names the key, under the incarnation that still has the
// vote. Then the other nodes sign a head that covers this list, and keep it. Once a majority has
// kept the head, the node is readmitted: every majority of the voters then has enough known keys,
// and a member that has the head.
//
// If keys are lost, the signatures never come, so no node waits longer than kMaxWait.

#include <map>
#include <optional>

#include "core/replica/core.h"

namespace cairn::replica {

/// Returns the incarnation's signing key, or zeros unless that incarnation is connected.
[[nodiscard]] SignerKey SignerKeyOf(const Core& core, NodeId node, Incarnation incarnation);
[[nodiscard]] bool HasUnappliedSignerList(const Core& core);
/// Returns the kIdentify request, or nullopt if acceptors would refuse it in the next block.
[[nodiscard]] std::optional<Request> CheckedIdentifyRequest(const Core& core, Request request);
/// Builds a list that updates the `named` signers. Returns nullopt if acceptors would refuse it.
[[nodiscard]] std::optional<Request> TryMakeIdentifyRequest(const Core& core, const Signers& named);
/// M3: builds a list that replaces all signers by the `voters` whose keys this node knows. Returns
/// nullopt if the set of nodes is unchanged, no signers exist yet, or acceptors would refuse it.
[[nodiscard]] std::optional<Request> TryMakeRegroupRequest(const Core& core,
                                                           const Incarnations& voters);

class ReadmissionTracker {
 public:
  /// Counted from when the chain names the key.
  static constexpr Micros kMaxWait = 10 * kSecond;

  /// `core` is not owned.
  explicit ReadmissionTracker(Core& core) : core_(core) {}

  /// Returns whether the leader may propose the readmission now; if not, the node waits. `kept` is
  /// the size of the last head that this node has kept. Requires: R7 allows the readmission.
  [[nodiscard]] bool MayReadmit(NodeId node, Incarnation incarnation, Slot kept);
  /// Returns the node's incarnation that waits for the chain to name its key, if there is one.
  [[nodiscard]] std::optional<Incarnation> WaitingIncarnation(NodeId node) const;
  /// Records that the sender has stored this head.
  void OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept);
  /// Asks the peers whether they have kept the head, while a node waits. Call it regularly.
  void Poll();

 private:
  struct Waiter {
    Incarnation incarnation = 0;
    Micros eligible_at = 0;  // When R7 last allowed the readmission.
    Micros deadline = 0;     // 0 until the chain names the key.
  };
  /// Whether the incarnation has reported that it keeps a head which covers the last list.
  [[nodiscard]] bool HasKeptHead(NodeId node, Incarnation incarnation) const;

  Core& core_;
  Ballot ballot_;  // The ballot to which waiting_ belongs.
  std::map<NodeId, Waiter> waiting_;
  std::map<NodeId, std::pair<Incarnation, Slot>> kept_;
  Micros asked_at_ = 0;
};

}  // namespace cairn::replica
