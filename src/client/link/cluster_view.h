#pragma once
// What a client has learned about its cluster from replies. It is shared by all its operations.

#include <algorithm>
#include <optional>
#include <string>

#include "api/call.h"
#include "config/cluster.h"

namespace cairn::client {

/// The cluster that a cluster file was pinned to when it listed other nodes (cluster_pin.h).
struct EarlierCluster {
  Hash formed = {};
  std::string pin_path = {};
  /// Genesis hash of a cluster formed from the file's current nodes, which is also acceptable.
  Hash new_genesis = {};
};

/// A member table and its era. A restore can lower the table's slot, so slots of different eras
/// can't be compared.
struct KnownMembers {
  Members table = {};
  Hash era = {};
};

struct ClusterView {
  Slot decided = 0;
  NodeId leader = 0;
  NodeId last_good_node = 0;  ///< The node that last settled an operation; initially any node.
  /// Hash of block 1, which distinguishes clusters that were created from the same file.
  std::optional<Hash> formed;
  std::string pin_path;  ///< The file that stores `formed` across processes; may be empty.
  std::optional<EarlierCluster> earlier = {};     ///< Used only until `formed` is known.
  const config::Cluster* cluster_file = nullptr;  ///< Not owned. UpdateLinks requires it.
  std::optional<KnownMembers> members = {};       ///< The newest table that a node has reported.
  bool has_new_members = false;                   ///< UpdateLinks has not applied `members` yet.

  /// Adopts the report's member table if it is newer, and returns true if so.
  bool LearnMembers(const api::StatusReport& report) {
    const Members& table = report.members.table;
    const bool is_new =
        table.changed_slot != 0 &&
        (!members || (report.era == members->era ? table.changed_slot > members->table.changed_slot
                                                 : report.replica.quorum));
    if (is_new) {
      members = KnownMembers{table, report.era};
      has_new_members = true;
    }
    return is_new;
  }
  /// Records the hash of block 1 from a reply's header. Returns true if it was unknown before.
  bool Learn(const std::optional<Hash>& block_1) {
    const bool is_new = !formed && block_1;
    formed = is_new ? block_1 : formed;
    return is_new;
  }
  void Learn(const api::Welcome& welcome) { Learn(welcome.decided, welcome.leader); }
  /// Updates the view from an answer that settles a request.
  void Learn(NodeId from, const api::Answer& answer) {
    last_good_node = from;
    Learn(answer.code == Code::kOk ? answer.slot : 0, answer.leader);
  }
  /// Lowers `decided` to the slot in a refusal, and returns true if it did. A leader refuses a
  /// request whose session began at a slot beyond its chain, and names a slot that it has (R10).
  /// The higher slot came from a false report, or was lost in a recovery.
  [[nodiscard]] bool LowerDecidedSlot(const api::Answer& answer) {
    const bool is_lower =
        answer.code == Code::kUnavailable && answer.slot > 0 && answer.slot < decided;
    decided = is_lower ? answer.slot : decided;
    return is_lower;
  }

 private:
  void Learn(Slot slot, NodeId leader_hint) {
    decided = std::max(decided, slot);
    leader = leader_hint != 0 ? leader_hint : leader;
  }
};

}  // namespace cairn::client
