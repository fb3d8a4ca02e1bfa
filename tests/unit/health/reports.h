#pragma once
// What nodes say of themselves, for the tests of how that is told to people.

#include <optional>
#include <string>

#include "client/client.h"

namespace cairn::health {

/// A node that answers: what it follows or leads is in round 3.
inline client::NodeReport Report(NodeId node, api::NodeRole role, Slot tip, NodeId leader,
                                 bool quorum) {
  client::NodeReport report;
  report.node = node;
  report.report.emplace();
  api::ReplicaStatus& status = report.report->replica;
  status.node = node;
  status.role = role;
  status.ballot = {3, leader == 0 ? 1 : leader, 7};
  status.promised = status.ballot;
  status.decided = status.applied = status.tip = tip;
  status.tip_hash.bytes.fill(static_cast<std::uint8_t>(tip));
  status.leader = leader;
  status.quorum = quorum;
  report.report->links = {{node == 1 ? 2U : 1U, api::LinkState::kUp}, {3, api::LinkState::kCut}};
  return report;
}

/// One that does not.
inline client::NodeReport Silent(NodeId node) { return {node, std::nullopt, "no answer"}; }

}  // namespace cairn::health
