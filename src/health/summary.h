#pragma once
// Combines the reports of the nodes: who leads, whether there is a majority, and whether nodes
// disagree.

#include <optional>
#include <string>
#include <vector>

#include "client/membership_view.h"

namespace cairn::health {

struct Summary {
  client::MembershipView roll;
  NodeId leader = 0;    ///< 0: none.
  bool quorum = false;  ///< There is a leader with a majority.
  std::string words;    ///< The situation, as a sentence for a person.
  /// kIntegrity if the nodes' chains or states differ. Otherwise not ok if a node refuses this client or is
  /// another one than intended, if no node is ready, or if a member tries to form another cluster.
  Status problem;
  /// The hash of block 1, which distinguishes clusters of the same name. Nothing if no node knows
  /// it, or if the nodes that know it disagree.
  std::optional<Hash> formed;
  ClusterVersion version = 0;  ///< The cluster version; 0: no node of a formed cluster answers.
  std::string version_words;   ///< The version, and the next step towards a greater one.
  std::string cluster_key;     ///< With which proofs are checked; empty: no node knows it.
  /// Warnings about nodes of different clusters, and about nodes with different blocks at one slot.
  /// The latter is an alarm if both nodes know their block as decided, because that must never
  /// happen (R5).
  std::vector<std::string> warnings;
};

[[nodiscard]] Summary Summarize(const std::vector<client::NodeReport>& reports);

/// Returns text such as "3 voters tolerate 1 failure", without a newline. Names absent voters.
[[nodiscard]] std::string FaultToleranceText(const client::MembershipView& membership);

}  // namespace cairn::health
