#include "offline/backup_nodes.h"

#include <algorithm>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "client/membership_view.h"
#include "formats/backup/frame_contents.h"

namespace cairn::offline {
namespace {

using BackupStep = api::BackupCall::Step;

/// Adds the node's stored heads up to the size of `newest`, and returns the node's base.
Result<backup::BaseDescriptor> FetchStoredHeads(client::Client* client, NodeId node,
                                                const chain::Head& newest, BackupNodes* nodes) {
  for (Slot first = 0;;) {
    const Result<api::BackupPart> part = client::Expect<api::BackupPart>(client->Ask(
        node, api::BackupCall{BackupStep::kHeads, first, newest.size, 0, nodes->id}, true));
    CAIRN_RETURN_IF_ERROR(part.status());
    if (part->base > 0 &&
        (part->index_bytes == 0 || part->index_bytes > checkpoint::kMaxIndexBytes)) {
      return Status::Integrity("node " + std::to_string(node) + " reported an impossible base");
    }
    if (part->items.empty()) {
      return backup::BaseDescriptor{part->base, part->digest, part->index_bytes};
    }
    for (Reader notes(part->items); !notes.AtEnd();) {
      const std::string_view note = notes.String();
      const Result<chain::Head> head = backup::ReadHead(note);
      if (!head.ok() || head->origin != newest.origin || head->size < first ||
          head->size > newest.size) {
        return Status::Integrity("node " + std::to_string(node) + " sent an invalid stored head");
      }
      nodes->heads.try_emplace(head->size, note);
      first = head->size + 1;
    }
  }
}

/// Checks the tip, not the decided slot, because a follower learns of decisions after its leader.
bool IsCurrentForBackup(const api::ReplicaStatus& status, Slot last) {
  return status.tip >= last && status.lost == 0 && status.role != api::NodeRole::kPaused;
}

/// Nodes with a lower rank are tried first.
int RankForBackup(const client::NodeReport& node, NodeId preferred, Slot last) {
  if (!node.report) {
    return 4;
  }
  const api::ReplicaStatus& status = node.report->replica;
  const bool is_current = IsCurrentForBackup(status, last);
  return node.node == preferred                  ? 0
         : !is_current                           ? 3
         : status.role == api::NodeRole::kLeader ? 2
                                                 : 1;
}

/// See BackupNodes::may_lack_writes. An acknowledged write above `last` would be on a majority, and
/// its leader would know it as decided, unless that node is down or has restarted.
bool MayLackWrites(const std::vector<client::NodeReport>& reports, Slot last) {
  const client::MembershipView view = client::BuildMembershipView(reports);
  std::size_t without_files = 0;
  std::size_t covered = 0;
  for (const client::NodeReport& node : reports) {
    if (node.report && view.table.HasVoter(node.node)) {
      without_files += node.report->coded_notes.count(api::NoteCode::kLostFiles);
      covered += node.report->replica.tip <= last ? 1 : 0;
    }
  }
  const std::size_t voters = view.table.CountVoters();
  return view.leader == 0 && without_files > 0 && without_files < voters &&
         covered < QuorumOf(voters);
}

/// Removes the nodes that have pruned slot `first`. Returns kCompacted if all reachable nodes have.
Status ExcludePrunedNodes(const std::map<NodeId, Slot>& bases, Slot first,
                          std::vector<NodeId>* order) {
  std::erase_if(*order,
                [&](NodeId node) { return bases.contains(node) && bases.at(node) > first; });
  const auto lowest =
      std::ranges::min_element(bases, {}, [](const auto& entry) { return entry.second; });
  if (lowest == bases.end() || lowest->second <= first) {
    return Status::Ok();
  }
  return {Code::kCompacted, "the backup needs the blocks from slot " + std::to_string(first) +
                                " on, and the nodes have pruned those below slot " +
                                std::to_string(lowest->second) +
                                "; make a full backup, without --after, or name the archive there"};
}

}  // namespace

Result<BackupNodes> FindBackupNodes(client::Client* client, const chain::Proof& proof,
                                    const chain::Head& head, Slot first, std::uint64_t id) {
  std::vector<client::NodeReport> reports = client->StatusOfAll();
  std::ranges::stable_sort(reports, {}, [&](const client::NodeReport& node) {
    return RankForBackup(node, client->preferred(), head.size - 1);
  });
  BackupNodes nodes{.id = id, .may_lack_writes = MayLackWrites(reports, head.size - 1)};
  std::map<NodeId, Slot> bases;
  bool has_current = false;
  Status last_error = Status::Unavailable("no node answers; see `cairn status`, and try again");
  for (const client::NodeReport& node : reports) {
    const bool serves = node.report && node.report->replica.role != api::NodeRole::kPaused;
    const Result<backup::BaseDescriptor> base =
        serves ? FetchStoredHeads(client, node.node, head, &nodes) : last_error;
    if (base.status().code() == Code::kDenied) {
      return base.status();
    }
    nodes.order.push_back(node.node);
    if (!base.ok()) {
      last_error = base.status();
      continue;
    }
    const bool is_current = IsCurrentForBackup(node.report->replica, head.size - 1);
    if (first == 0 && (nodes.reachable.empty() || (is_current && !has_current))) {
      nodes.base = base.value();
      nodes.policy = node.report->replica.policy;
    }
    has_current = has_current || is_current;
    nodes.reachable.push_back(node.node);
    nodes.highest_base = std::max(nodes.highest_base, base->slot);
    bases[node.node] = base->slot;
  }
  if (Status kept = ExcludePrunedNodes(bases, std::max(first, nodes.base.slot), &nodes.order);
      !kept.ok()) {
    AbortBackup(client, nodes);
    return kept;
  }
  if (nodes.reachable.empty()) {
    return last_error;
  }
  // The node that built the proof stores these heads, but it may be down by now.
  for (const chain::ProofLeg& leg : proof.legs) {
    if (const Result<chain::Head> kept = backup::ReadHead(leg.head); kept.ok()) {
      nodes.heads.try_emplace(kept->size, leg.head);
    }
  }
  return nodes;
}

void AbortBackup(client::Client* client, const BackupNodes& nodes) {
  (void)CompleteBackup(client, nodes, 0);  // Nodes don't record a backup that ends at slot 0.
}

bool CompleteBackup(client::Client* client, const BackupNodes& nodes, Slot last) {
  bool recorded = false;
  for (const NodeId node : nodes.reachable) {
    const api::BackupCall done{.step = BackupStep::kDone, .last = last, .backup = nodes.id};
    recorded = client::Expect<api::BackupPart>(client->Ask(node, done, true)).ok() || recorded;
  }
  return recorded;
}

}  // namespace cairn::offline
