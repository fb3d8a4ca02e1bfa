#pragma once
// Combines the nodes' status reports into one view of the members: who leads, who votes, who is
// connected, and who lags. Commands that need these facts use it instead of the cluster file.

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
  bool is_active_voter = false;
  std::optional<Slot> decided = std::nullopt;  ///< nullopt if unknown.
  Slot behind = 0;                             ///< Decided blocks that the member lacks.
  ClusterVersion supported_version = 0;        ///< 0 if unknown.
};

struct MembershipView {
  /// The best-informed node's table. If no node reports one, all polled nodes count as voters.
  Members table = {};
  std::vector<MemberState> members = {};  ///< In the order of the table.
  bool is_known = false;                  ///< At least one node has replied.
  NodeId leader = 0;                      ///< 0 if no node has a leader with a quorum.
  /// The leader has replied, and a majority of the voters report that they follow it. The leader's
  /// own report does not show that, because it notices the loss of its majority late.
  bool is_leader_confirmed = false;
  Slot decided = 0;
  std::string waiting_for = {};  ///< What an open change or a joining node waits for.
  std::string cluster_key = {};

  /// Returns null if there is no such member.
  [[nodiscard]] const MemberState* Find(NodeId node) const;
  [[nodiscard]] std::size_t CountActiveVoters() const;
  /// Returns how many more active voters may fail without losing the majority.
  [[nodiscard]] std::size_t CountTolerableFailures() const;
};

/// Returns the node's status report, or null if `reports` has none.
[[nodiscard]] const api::StatusReport* FindReport(const std::vector<NodeReport>& reports,
                                                  NodeId node);

/// Returns whether the node reports a voter's role, and `table` lets its data directory vote.
[[nodiscard]] bool IsVotingNode(const Members& table, const api::StatusReport& node);

[[nodiscard]] MembershipView BuildMembershipView(const std::vector<NodeReport>& reports);

/// The reports from one poll of all nodes.
struct ClusterReports {
  std::vector<NodeReport> members = {};
  /// Nodes of the cluster file that replied but are not members, such as removed nodes.
  std::vector<NodeReport> non_members = {};
};
[[nodiscard]] ClusterReports PollAllNodes(Client& client);

/// Polls until a node has a leader, or returns kUnavailable after the timeout. Sets `membership` in
/// either case, with addresses from the cluster file where the nodes report none.
Status AwaitMembership(Client& client, MembershipView* membership);

/// Returns the cluster file with its nodes replaced by the current members, for callers that
/// connect without a Client.
[[nodiscard]] config::Cluster ClusterWithCurrentMembers(const Client& client);

}  // namespace cairn::client
