#pragma once
// The members of a cluster and how each of them is, put together from the nodes' status reports.

#include <optional>
#include <string>
#include <vector>

#include "base/common/members.h"
#include "client/client.h"

namespace cairn::client {

struct MemberState {
  Member member = {};
  /// The leader hears it. If no leader says so: it answers this client.
  bool connected = false;
  /// It is connected, and votes in the present life of its directory.
  bool counts = false;
  std::optional<Slot> decided = std::nullopt;  ///< Nothing: it is not known.
  Slot behind = 0;                             ///< Decided blocks that it lacks.
  ClusterVersion speaks = 0;                   ///< 0: it is not known.
};

struct Roll {
  /// Of the node that knows best. If no node reports one, all nodes that were asked vote.
  Members table = {};
  std::vector<MemberState> members = {};  ///< In the order of the table.
  bool is_known = false;                  ///< A node has answered.
  NodeId leader = 0;                      ///< 0: no node hears a leader with a quorum.
  Slot decided = 0;
  std::string waits = {};  ///< As in api::MembersStatus.
  std::string cluster_key = {};

  /// Null if there is no such member.
  [[nodiscard]] const MemberState* Find(NodeId node) const;
  /// The voters that count now.
  [[nodiscard]] std::size_t CountServing() const;
  /// How many more of those may fail.
  [[nodiscard]] std::size_t CountSpare() const;
};

/// Null if that node is not among them, or has not answered.
[[nodiscard]] const api::StatusReport* ReportOf(const std::vector<NodeReport>& reports,
                                                NodeId node);

[[nodiscard]] Roll TakeRoll(const std::vector<NodeReport>& reports);

/// The reports of one question to all nodes.
struct Survey {
  std::vector<NodeReport> members = {};
  /// The nodes of the cluster file that answer and are no members, such as removed ones.
  std::vector<NodeReport> others = {};
};
[[nodiscard]] Survey SurveyNodes(Client& client);

/// Asks until a node hears a leader, or the timeout expires. `roll` is set in any case; its members have
/// the addresses of the cluster file where the nodes report none.
Status AwaitRoll(Client& client, Roll* roll);

/// The cluster file with the members in place of its nodes, for those who dial without a Client.
[[nodiscard]] config::Cluster WithMembers(const Client& client);

}  // namespace cairn::client
