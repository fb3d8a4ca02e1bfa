#pragma once
// What a node does for proofs: it keeps the history of its chain, and signs heads of it.

#include <cstddef>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/replica/replica.h"
#include "node/durable_state.h"

namespace cairn::node {

class HeadSigner {
 public:
  /// Nothing is owned.
  HeadSigner(replica::Replica* replica, DurableState* memory)
      : replica_(replica), memory_(memory) {}

  /// Adds the blocks that were applied, keeps and signs heads; returns the signatures for others.
  std::vector<replica::Outbound> Work(const replica::Effects& effects);
  /// Logs the cluster key once it is known, and each fork of the history. Call it in each tick: it also
  /// makes up for blocks that could not be read, and heads that could not be written or are damaged, and
  /// deletes the signing key of a removed node.
  void SayWhoIsTheCluster();
  /// Adds what `cairn status` must show about proofs.
  void ListNotes(api::StatusReport* report) const;

 private:
  void StoreAgain();
  /// Checks some of the files of kept heads that the node found at its start.
  void CheckStoredHeads();
  /// If the file is damaged, copies it to the quarantine, and rewrites or deletes it.
  [[nodiscard]] Status RepairStoredHead(Slot size);

  replica::Replica* replica_;
  DurableState* memory_;
  std::string cluster_key_;                       // as logged
  std::size_t forks_ = 0;                         // as logged
  std::set<std::pair<NodeId, bool>> mismatches_;  // logged: the node, and whether it is outvoted
  std::optional<api::LostProofs> lost_proofs_;    // as logged
  bool long_proofs_ = false;                      // as logged
  std::optional<std::deque<Slot>> unchecked_;     // sizes of stored heads; nothing: not listed yet
  std::vector<replica::HeadToKeep> unstored_;
  Micros store_at_ = 0;
  bool is_key_retired_ = false;
};

}  // namespace cairn::node
