#pragma once
// A cluster that serves can prove: the checks of proofs at the end of a run.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/chain/history_tree.h"
#include "core/chain/proof_check.h"
#include "core/chain/proof_maker.h"
#include "sim/world.h"

namespace cairn::sim {

/// Asks nodes for receipts as a client does, and checks them as a stranger does.
class Prover {
 public:
  /// `world` is not owned.
  explicit Prover(World* world) : world_(world) {}

  /// Each node that is up gives a receipt that verifies. Returns nothing, or a sentence about the
  /// first one that does not.
  [[nodiscard]] std::optional<std::string> AllProve();
  /// One node proves all entries. Then another node has a stray key: it must rebuild its state, and its
  /// signature must be in no proof. Requires: no fault is under way, and no client writes.
  [[nodiscard]] std::optional<std::string> ProvesEntries();
  /// Like AllProve after a node has lost its disk, without any write since. With `twice`, as many other
  /// disks as the cluster can bear die as soon as that node is readmitted. Requires: no fault is
  /// under way, and no client writes.
  [[nodiscard]] std::optional<std::string> AllProveAfterLosses(bool twice);

  /// The proof with which a backup from the node ends now. Requires: it is up and has a signed head.
  [[nodiscard]] Result<chain::Proof> ProveNewestHead(NodeId node);

  /// The recoveries that the stranger accepts: at first only the closing blocks of restores.
  chain::TrustAnchors trusted;

 private:
  [[nodiscard]] Status Prove(NodeId node);
  [[nodiscard]] Status Check(NodeId node);
  /// Gets a proof of all entries from the node, and checks it like a proof file.
  [[nodiscard]] Result<chain::Proof> ProveEntries(NodeId node);
  [[nodiscard]] bool AcceptsSignaturesOfTheHead(chain::Proof proof) const;
  /// Valid while this object lives.
  [[nodiscard]] chain::ProofSource ArchiveOf(NodeId node);
  /// Adds the blocks that the node has applied to the history.
  void Follow(NodeId node);

  World* world_;
  chain::HistoryTree tree_;
  std::vector<std::vector<Hash>> levels_;
  std::map<std::pair<Slot, Slot>, std::optional<Hash>> subtrees_;  // each is computed once
  std::vector<BlockPtr> changes_;
};

}  // namespace cairn::sim
