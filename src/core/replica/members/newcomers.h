#pragma once
// Nodes that wait for their readmission, as the leader sees them.
//
// A cluster that serves must be able to prove, so a node gets its vote only when verifiers can be led
// to its key. First the chain names the new key, under the incarnation that still has the vote. Then
// the others sign a head that covers this list, and keep it. Once a majority has kept it, the node is
// readmitted: now each majority of the voters has enough known keys, and one of them has the head.
//
// The signatures may never come, because keys are lost. So no node waits longer than kLongestWait.

#include <map>
#include <optional>

#include "core/replica/core.h"

namespace cairn::replica {

/// The key with which that incarnation of the node signs; zeros if this node does not know it now.
[[nodiscard]] SignerKey KeyOf(const Core& core, NodeId node, Incarnation incarnation);
/// Whether the log has a list of signers that is not applied yet.
[[nodiscard]] bool IsNamingSigners(const Core& core);
/// The kIdentify request, unless acceptors would refuse it in the leader's next block.
[[nodiscard]] std::optional<Request> IfAcceptable(const Core& core, Request request);
/// The same for the list of version 2 that names these signers.
[[nodiscard]] std::optional<Request> RequestToName(const Core& core, const Signers& named);
/// The list of version 3 that is due (M3): all of these voters whose keys this node knows. Nothing if
/// those are the nodes of the applied list, or if the chain names no signers.
[[nodiscard]] std::optional<Request> RequestToRegroup(const Core& core, const Incarnations& who);

class Newcomers {
 public:
  /// From the time when the chain names the key.
  static constexpr Micros kLongestWait = 10 * kSecond;

  /// `core` is not owned.
  explicit Newcomers(Core& core) : core_(core) {}

  /// Whether the leader may propose the readmission now, which R7 allows. If not, the node waits from
  /// now on. `kept`: the size of the last head that this node has kept.
  [[nodiscard]] bool MayReadmit(NodeId node, Incarnation incarnation, Slot kept);
  /// The incarnation of the node that waits, and whose key the chain is to name.
  [[nodiscard]] std::optional<Incarnation> Of(NodeId node) const;
  /// The sender has this head on its disk.
  void OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept);
  /// Asks who has kept the head, while somebody waits for that. Call it in each tick.
  void Run();

 private:
  struct Waiting {
    Incarnation incarnation = 0;
    Micros fit_at = 0;  // when R7 last allowed its readmission
    Micros until = 0;   // 0: its key is not named yet
  };
  /// Whether that incarnation of the node has said that it keeps a head of the last list.
  [[nodiscard]] bool Keeps(NodeId node, Incarnation incarnation) const;

  Core& core_;
  Ballot ballot_;  // in which they wait
  std::map<NodeId, Waiting> waiting_;
  std::map<NodeId, std::pair<Incarnation, Slot>> kept_;
  Micros asked_at_ = 0;
};

}  // namespace cairn::replica
