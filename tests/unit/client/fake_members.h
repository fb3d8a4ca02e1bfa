#pragma once
// Scripted nodes that share a table of members, for the tests of those who change it.

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "unit/client/fake_cluster.h"

namespace cairn::client {

/// Node 1 leads, and the nodes of the file vote. The fake cluster gets one more node, which is down.
class FakeMembers {
 public:
  explicit FakeMembers(FakeCluster* fake) : fake_(fake) {
    table.changed_slot = 1;
    for (const config::NodeAddress& node : fake->cluster.nodes) {
      table.entries.push_back(
          {node.id, MemberRole::kVoter, LifeOf(node.id), 0, AddressOf(node.id)});
    }
    const auto spare = static_cast<NodeId>(table.entries.size() + 1);
    fake->nodes[spare].up = false;
    fake->nodes[spare].welcome = {spare, "test", {}, 10, 0, kNewestVersion};
    for (auto& [id, node] : fake->nodes) {
      node.answer = [this, at = id](const api::CallBody& body) { return Serve(at, body); };
    }
  }
  FakeMembers(const FakeMembers&) = delete;
  FakeMembers& operator=(const FakeMembers&) = delete;

  static MemberAddress AddressOf(NodeId node) {
    return {"127.0.0.1", static_cast<std::uint16_t>(5000 + node),
            static_cast<std::uint16_t>(5100 + node)};
  }
  [[nodiscard]] Incarnation LifeOf(NodeId node) const {
    return node + (wiped.contains(node) ? 200U : 100U);
  }
  /// Requires: the table has the node.
  Member& Entry(NodeId node) { return *std::ranges::find(table.entries, node, &Member::id); }
  /// Makes the present life of the node a voter.
  void GiveVote(NodeId node) {
    Entry(node).role = MemberRole::kVoter;
    Entry(node).incarnation = LifeOf(node);
    table.changed_slot = ++decided;
  }

  Members table;
  Slot decided = 1000;
  std::set<NodeId> wiped;
  std::set<NodeId> behind;  ///< They have 10 blocks.
  bool quorum = true;
  bool closes = true;  ///< False: a removal stays open, and its call gets no answer.
  std::optional<api::Answer> refusal;
  std::vector<api::ManageCall> orders;

 private:
  api::ReplyBody Serve(NodeId node, const api::CallBody& body) {
    if (const auto* const order = std::get_if<api::ManageCall>(&body)) {
      orders.push_back(*order);
      return refusal ? api::ReplyBody(*refusal) : CarryOut(*order);
    }
    if (!std::holds_alternative<api::StatusCall>(body)) {
      return FakeCluster::Ok(decided);
    }
    api::StatusReport report;
    report.replica.node = node;
    report.replica.role = node == 1                           ? api::NodeRole::kLeader
                          : table.IsVoter(node, LifeOf(node)) ? api::NodeRole::kFollower
                                                              : api::NodeRole::kLearner;
    report.replica.leader = 1;
    report.replica.quorum = quorum;
    report.replica.decided = behind.contains(node) ? 10 : decided;
    report.replica.speaks = kNewestVersion;
    report.incarnation = LifeOf(node);
    report.cluster_key = kClusterKey;
    report.listens = AddressOf(node);
    report.members.table = table;
    report.members.waits = table.change_pending ? "a signed head" : "";
    for (const Member& member : table.entries) {
      if (member.id != node && fake_->nodes.at(member.id).up) {
        report.members.linked.push_back({member.id, LifeOf(member.id), decided, kNewestVersion});
      }
    }
    return report;
  }

  api::ReplyBody CarryOut(const api::ManageCall& order) {
    using Kind = api::ManageCall::Kind;
    const bool is_member = table.Find(order.node) != nullptr;
    if (order.kind == Kind::kAdd && !is_member) {
      table.changed_slot = ++decided;
      table.entries.push_back({order.node,
                               order.learner ? MemberRole::kLearner : MemberRole::kJoining, 0,
                               decided, order.address});
    } else if (order.kind == Kind::kUpdate) {
      Entry(order.node).address = order.address;
      table.changed_slot = ++decided;
    } else if (order.kind == Kind::kPromote) {
      GiveVote(order.node);
    } else if (order.kind == Kind::kRemove && is_member) {
      table.voters_changed_slot = table.changed_slot = ++decided;
      table.former.push_back({Entry(order.node), decided, true});
      std::erase_if(table.entries, [&](const Member& each) { return each.id == order.node; });
      table.change_pending = !closes;
    }
    return table.change_pending ? FakeCluster::Failed(Code::kUnavailable, "not done yet")
                                : FakeCluster::Ok(table.changed_slot);
  }

  static constexpr const char* kClusterKey = "cairn/fake";
  FakeCluster* fake_;
};

}  // namespace cairn::client
