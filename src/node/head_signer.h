#pragma once
// Does a node's I/O for proofs: it appends applied blocks to the history tree, signs heads, and
// stores the signed heads. It also logs problems with proofs.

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
  /// The pointers are not owned.
  HeadSigner(replica::Replica* replica, DurableState* memory)
      : replica_(replica), memory_(memory) {}

  /// Extends the history, stores and signs heads, and returns the signatures to send to peers.
  std::vector<replica::Outbound> Work(const replica::Effects& effects);
  /// Retries failed reads of blocks and writes of heads, repairs damaged head files, and deletes
  /// the signing key of a removed node. Logs the cluster key, forks and lost proofs.
  void SayWhoIsTheCluster();
  /// Adds the notes about proofs that `cairn status` shows.
  void ListNotes(api::StatusReport* report) const;

 private:
  void StoreAgain();
  /// Checks the next few of the head files that existed at startup.
  void CheckStoredHeads();
  /// If the head's file is damaged, copies it to the quarantine, and rewrites or deletes it.
  [[nodiscard]] Status RepairStoredHead(Slot size);

  replica::Replica* replica_;
  DurableState* memory_;
  std::string cluster_key_;
  std::size_t forks_ = 0;
  std::set<std::pair<NodeId, bool>> mismatches_;  // Node, and whether it is outvoted.
  std::optional<api::LostProofs> lost_proofs_;
  bool long_proofs_ = false;
  std::optional<std::deque<Slot>> unchecked_;  // Head sizes; nullopt until listed.
  std::vector<replica::HeadToKeep> unstored_;
  Micros store_at_ = 0;
  bool is_key_retired_ = false;
};

}  // namespace cairn::node
