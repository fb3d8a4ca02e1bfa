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
  HeadSigner(replica::Replica* replica, DurableState* durable)
      : replica_(replica), durable_(durable) {}

  /// Extends the history, stores and signs heads, and returns the signatures to send to peers.
  std::vector<replica::Outbound> HandleEffects(const replica::Effects& effects);
  /// Retries failed reads of blocks and writes of heads, repairs damaged head files, and deletes
  /// the signing key of a removed node. Logs the cluster key, forks and lost proofs.
  void Tick();
  /// Adds the notes about proofs that `cairn status` shows.
  void AddNotes(api::StatusReport* report) const;

 private:
  void RetryUnstoredHeads();
  /// Checks the next few of the head files that existed at startup.
  void CheckStoredHeads();
  /// If the head's file is damaged, copies it to the quarantine, and rewrites or deletes it.
  [[nodiscard]] Status RepairStoredHead(Slot size);

  replica::Replica* replica_;
  DurableState* durable_;
  std::string logged_cluster_key_;
  std::size_t logged_forks_ = 0;
  std::set<std::pair<NodeId, bool>> logged_mismatches_;  // Node, and whether it is outvoted.
  std::optional<api::LostProofs> logged_lost_proofs_;
  bool logged_long_proofs_ = false;
  std::optional<std::deque<Slot>> unchecked_heads_;  // Head sizes; nullopt until listed.
  std::vector<replica::HeadToKeep> unstored_heads_;
  Micros retry_at_ = 0;
  bool is_key_retired_ = false;
};

}  // namespace cairn::node
