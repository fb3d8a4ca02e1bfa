#pragma once
// Combines the nodes' status reports into one view of the members: who votes, who is connected, and
// who lags. Commands that need these facts use it instead of the cluster file.

#include <optional>
#include <string>
#include <vector>

#include "base/common/members.h"
#include "client/client.h"

namespace cairn::client {

struct MemberState {
  Member member = {};
  /// The leader is connected to the member or, without a leader's report, the member replied.
  bool connected = false;
  /// The member is connected, and votes under the current incarnation of its data directory.
  bool counts = false;
  std::optional<Slot> decided = std::nullopt;  ///< nullopt if unknown.
  Slot behind = 0;                             ///< Decided blocks that the member lacks.
  ClusterVersion speaks = 0;                   ///< 0 if unknown.
};

struct Roll {
  /// The best-informed node's table. If no node reports one, all polled nodes count as voters.
  Members table = {};
  std::vector<MemberState> members = {};  ///< In the order of the table.
  bool is_known = false;                  ///< At least one node has replied.
  NodeId leader = 0;                      ///< 0 if no node has a leader with a quorum.
  Slot decided = 0;
  std::string waits = {};  ///< What an open change or a joining node waits for.
  std::string cluster_key = {};

  /// Returns null if there is no such member.
  [[nodiscard]] const MemberState* Find(NodeId node) const;
  [[nodiscard]] std::size_t CountServing() const;
  /// Returns how many more active voters may fail without losing the majority.
  [[nodiscard]] std::size_t CountSpare() const;
};

/// Returns the node's status report, or null if `reports` has none.
[[nodiscard]] const api::StatusReport* ReportOf(const std::vector<NodeReport>& reports,
                                                NodeId node);

[[nodiscard]] Roll TakeRoll(const std::vector<NodeReport>& reports);

/// The reports from one poll of all nodes.
struct Survey {
  std::vector<NodeReport> members = {};
  /// Nodes of the cluster file that replied but are not members, such as removed nodes.
  std::vector<NodeReport> others = {};
};
[[nodiscard]] Survey SurveyNodes(Client& client);

/// Polls until a node has a leader, or returns kUnavailable after the timeout. Sets `membership` in
/// either case, with addresses from the cluster file where the nodes report none.
Status AwaitRoll(Client& client, Roll* roll);

/// Returns the cluster file with its nodes replaced by the current members, for callers that
/// connect without a Client.
[[nodiscard]] config::Cluster WithMembers(const Client& client);

}  // namespace cairn::client
