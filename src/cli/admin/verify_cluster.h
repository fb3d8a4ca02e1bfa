#pragma once
// `cairn verify --cluster`: checks that the nodes of a running cluster have the same chain, that
// the chain verifies, and that their states are equal (verify_states.h).
//
// Equal hashes at a slot imply equal histories up to that slot, so two hashes per node suffice: one
// at the common slot, which is the lowest decided slot of any node, and one at the highest slot
// that the node shares with a reference node. Decided blocks never change, so this also works under
// load. Then the chain of the reference, or of every node, is fetched and verified block by block.
// A pruned chain is compared and verified from its base on.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "cli/render/render.h"
#include "client/client.h"

namespace cairn::cli {

struct NodeVerdict {
  NodeId node = 0;
  bool votes = true;  ///< Non-voters are compared, but don't count towards a majority.
  bool reachable = false;
  Slot decided = 0;
  Slot base = 0;            ///< The node has pruned its blocks below this slot.
  bool below_base = false;  ///< Pruning prevents a comparison; the node counts as unreachable.
  Slot compared = 0;        ///< The slot at which the node was compared with the reference.
  std::optional<Slot> first_difference;  ///< The first slot that differs from the reference.
  std::uint64_t blocks = 0;              ///< Blocks fetched from this node and verified.
  Status problem;                        ///< Why the node failed verification or did not answer.
  bool is_starting = false;              ///< See NodeReport::is_starting.
  bool has_equal_state = false;          ///< A majority has confirmed the node's whole state.
};

struct ClusterVerdict {
  std::vector<NodeVerdict> nodes;  ///< Sorted by id.
  Slot common = 0;
  Hash hash;             ///< The reference's hash at the common slot.
  NodeId reference = 0;  ///< The most advanced node of the largest group that agrees.
  std::uint64_t blocks = 0;
  std::uint64_t requests = 0;  ///< Requests in the verified blocks.
  /// kIntegrity if nodes differ or a block is invalid; kUnavailable if no majority answers.
  Status status;
  std::string undone;  ///< What a full check that found no fault could not cover.
};

/// Checks the blocks that are decided at the time of the call, and retries if a node prunes them
/// meanwhile. With `full`, verifies the chain of every node instead of only the reference's.
[[nodiscard]] ClusterVerdict VerifyCluster(client::Client* client, bool full);

/// Returns one line per node and, on success, a summary of what was verified.
[[nodiscard]] std::string VerdictText(const ClusterVerdict& verdict);
/// Returns the fields ok, error, message, common_slot, hash, reference, blocks, requests and nodes.
/// Each node has id, reachable, decided, compared, equal, first_difference, blocks, equal_state,
/// message and, if it has pruned, base.
[[nodiscard]] text::Json VerdictJson(const ClusterVerdict& verdict);

}  // namespace cairn::cli
