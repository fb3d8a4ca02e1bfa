#include "cli/backup/backup_nodes.h"

#include <algorithm>
#include <utility>

#include "backup/contents.h"
#include "common/coding.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

using BackupStep = api::BackupCall::Step;

/// Adds the node's kept heads up to the size of `newest`.
Status AddKeptHeadsOf(client::Client* client, NodeId node, const chain::Head& newest,
                      std::map<Slot, std::string>* heads) {
  for (Slot first = 0;;) {
    const Result<api::BackupPart> part = client::Expect<api::BackupPart>(
        client->Ask(node, api::BackupCall{BackupStep::kHeads, first, newest.size}, true));
    if (!part.ok() || part->items.empty()) {
      return part.status();
    }
    for (Reader notes(part->items); !notes.AtEnd();) {
      const std::string_view note = notes.String();
      const Result<chain::Head> head = backup::ReadHead(note);
      if (!head.ok() || head->origin != newest.origin || head->size < first ||
          head->size > newest.size) {
        return Status::Integrity("node " + std::to_string(node) + " sends a wrong kept head");
      }
      heads->try_emplace(head->size, note);
      first = head->size + 1;
    }
  }
}

/// The smaller, the earlier the node is asked.
int RankForBackup(const client::NodeReport& node, NodeId preferred, Slot last) {
  if (!node.report) {
    return 4;
  }
  const api::ReplicaStatus& status = node.report->replica;
  // A follower hears of a decision a moment after its leader.
  const bool is_current = status.tip >= last && status.lost == 0 && status.role != "paused";
  return node.node == preferred ? 0 : !is_current ? 3 : status.role == "leader" ? 2 : 1;
}

/// Compacted if all nodes that answer have pruned the block at `first`.
Status CheckNotPruned(const std::vector<client::NodeReport>& reports, Slot first) {
  std::optional<Slot> lowest;
  for (const client::NodeReport& node : reports) {
    if (node.report) {
      lowest = std::min(lowest.value_or(~Slot{0}), node.report->replica.base);
    }
  }
  if (lowest.value_or(0) <= first) {
    return Status::Ok();
  }
  return {Code::kCompacted, "the backup needs the blocks from slot " + std::to_string(first) +
                                " on, and the nodes have pruned those below slot " +
                                std::to_string(*lowest) +
                                "; use `cairn export`, or copy the directory of a stopped node"};
}

}  // namespace

Result<BackupNodes> FindBackupNodes(client::Client* client, const chain::Proof& proof,
                                    const chain::Head& head, Slot first) {
  std::vector<client::NodeReport> reports = client->StatusOfAll();
  if (Status kept = CheckNotPruned(reports, first); !kept.ok()) {
    return kept;
  }
  std::ranges::stable_sort(reports, {}, [&](const client::NodeReport& node) {
    return RankForBackup(node, client->preferred(), head.size - 1);
  });
  BackupNodes nodes;
  std::vector<NodeId> old;
  Status refusal = Status::Unavailable("no node answers; see `cairn status`, and try again");
  for (const client::NodeReport& node : reports) {
    const bool serves = node.report && node.report->replica.role != "paused";
    const Status asked = serves ? AddKeptHeadsOf(client, node.node, head, &nodes.heads) : refusal;
    if (asked.code() == Code::kDenied) {
      return asked;
    }
    if (asked.code() == Code::kUsage) {
      old.push_back(node.node);
      continue;
    }
    if (!node.report || node.report->replica.base <= first) {
      nodes.order.push_back(node.node);
    }
    if (asked.ok()) {
      nodes.answering.push_back(node.node);
    } else {
      refusal = asked;
    }
  }
  if (nodes.answering.empty() || nodes.order.empty()) {
    std::ranges::sort(old);
    return old.empty() ? refusal
                       : Status::Usage("the program of " + text::NodesText(old) +
                                       " is too old for backups; upgrade one node, which needs no "
                                       "`cairn upgrade`, or copy the directory of a stopped node");
  }
  // The node that made the proof has these, but it may be gone by now.
  for (const chain::ProofLeg& leg : proof.legs) {
    if (const Result<chain::Head> kept = backup::ReadHead(leg.head); kept.ok()) {
      nodes.heads.try_emplace(kept->size, leg.head);
    }
  }
  return nodes;
}

bool AnnounceBackup(client::Client* client, const BackupNodes& nodes, Slot last) {
  bool noted = false;
  for (const NodeId node : nodes.answering) {
    const api::BackupCall done{.step = BackupStep::kDone, .last = last};
    noted = client::Expect<api::BackupPart>(client->Ask(node, done, true)).ok() || noted;
  }
  return noted;
}

}  // namespace cairn::cli
