#pragma once
// What a client has learned of the cluster, across its operations.

#include <algorithm>
#include <optional>
#include <string>

#include "api/call.h"
#include "config/cluster.h"

namespace cairn::client {

/// What a cluster file has led to while it named other nodes (acquaintance.h).
struct EarlierCluster {
  Hash formed = {};
  std::string kept_at = {};
  /// Of a cluster that has formed with the file's present nodes, which the file may mean instead.
  Hash new_genesis = {};
};

/// A table of the chain. A restore may take its slot back, so it is of an era.
struct KnownMembers {
  Members table = {};
  Hash era = {};
};

struct ClusterView {
  Slot decided = 0;
  NodeId leader = 0;
  NodeId good = 0;  ///< The node that last settled an operation; initially any node.
  /// Hash of the cluster's block 1: clusters made from the same file differ in it.
  std::optional<Hash> formed;
  std::string kept_at;  ///< The file that keeps `formed` across processes; empty: none.
  std::optional<EarlierCluster> earlier = {};  ///< It matters until `formed` is known.
  const config::Cluster* file = nullptr;       ///< Not owned. FollowMembers needs it.
  std::optional<KnownMembers> members = {};    ///< The newest table that a node has reported.
  bool has_new_members = false;                ///< The links do not follow that table yet.

  /// True if the report has a newer table.
  bool LearnMembers(const api::StatusReport& report) {
    const Members& table = report.members.table;
    const bool news =
        table.changed != 0 &&
        (!members || (report.era == members->era ? table.changed > members->table.changed
                                                 : report.replica.quorum));
    if (news) {
      members = KnownMembers{table, report.era};
      has_new_members = true;
    }
    return news;
  }
  /// From the header of a reply. True if the client did not know block 1 until now.
  bool Learn(const std::optional<Hash>& block_1) {
    const bool news = !formed && block_1;
    formed = news ? block_1 : formed;
    return news;
  }
  void Learn(const api::Welcome& welcome) { Learn(welcome.decided, welcome.leader); }
  /// From an answer that settles a request.
  void Learn(NodeId from, const api::Answer& answer) {
    good = from;
    Learn(answer.code == Code::kOk ? answer.slot : 0, answer.leader);
  }
  /// From an answer that does not settle a request. A leader refuses a request whose session began
  /// at a slot that its chain has not reached, and names a slot that its chain has (R10). The
  /// client learned the higher slot from a false report, or a recovery of the cluster lost it.
  /// True if the client has given up a slot.
  [[nodiscard]] bool Unlearn(const api::Answer& answer) {
    const bool falls =
        answer.code == Code::kUnavailable && answer.slot > 0 && answer.slot < decided;
    decided = falls ? answer.slot : decided;
    return falls;
  }

 private:
  void Learn(Slot slot, NodeId who) {
    decided = std::max(decided, slot);
    leader = who != 0 ? who : leader;
  }
};

}  // namespace cairn::client
