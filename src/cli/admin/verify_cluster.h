#pragma once
// `cairn verify --cluster`: checks that the nodes of a running cluster have the same chain, that
// the chain verifies, and that their states are equal (verify_states.h).
//
// Equal hashes at a slot mean equal histories up to it. So one hash of each node is compared at the
// common slot, the smallest decided slot that any node reports, and another one at the highest slot
// that each node knows. Decided blocks never change, so a cluster under load can be compared, too.
// Then the chain of one node, or of each node (`full`), is fetched and verified block by block.
// A node that has a base is compared and verified from there on.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "cli/render/render.h"
#include "client/client.h"

namespace cairn::cli {

/// The result for one node.
struct NodeVerdict {
  NodeId node = 0;
  bool votes = true;  ///< Others are compared, too, but make no majority.
  bool reachable = false;
  Slot decided = 0;
  Slot base = 0;              ///< Its blocks below this slot are pruned.
  bool below_a_base = false;  ///< It answers, but can't be compared, and counts as not reachable.
  Slot compared = 0;          ///< The slot at which it was compared with the reference.
  std::optional<Slot> first_difference;  ///< The first slot that differs from the reference.
  std::uint64_t blocks = 0;              ///< Fetched from this node and verified.
  Status problem;                        ///< Why it does not verify, or not answer.
  bool is_starting = false;              ///< See NodeReport::is_starting.
  bool has_equal_state = false;          ///< A majority has confirmed its whole state.
};

struct ClusterVerdict {
  std::vector<NodeVerdict> nodes;  ///< Ascending by id.
  Slot common = 0;
  Hash hash;             ///< The reference's hash at the common slot.
  NodeId reference = 0;  ///< Compared with the others; in the largest group that agrees.
  std::uint64_t blocks = 0;
  std::uint64_t requests = 0;  ///< In the verified blocks.
  /// Integrity if nodes differ or a block does not verify; Unavailable if no majority answers.
  Status status;
};

/// Checks the blocks that are decided when it starts. Starts again if a node prunes them meanwhile.
[[nodiscard]] ClusterVerdict VerifyCluster(client::Client* client, bool full);

/// One line for each node, and a summary of what was verified.
[[nodiscard]] std::string VerdictText(const ClusterVerdict& verdict);
/// Fields: ok error message common_slot hash reference blocks requests, nodes. Each node has id
/// reachable decided compared equal first_difference blocks equal_state message, and base if it has one.
[[nodiscard]] text::Json VerdictJson(const ClusterVerdict& verdict);

}  // namespace cairn::cli
