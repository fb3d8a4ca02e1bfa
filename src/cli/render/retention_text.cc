#include "cli/render/retention_text.h"

#include <algorithm>
#include <map>
#include <optional>

#include "api/operation.h"
#include "base/text/plural.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

std::string PolicyLine(const std::vector<client::NodeReport>& reports) {
  const std::optional<RetentionPolicy> policy = client::NewestPolicy(reports);
  if (!policy) {
    return "";
  }
  const auto largest = std::ranges::max_element(reports, {}, [](const client::NodeReport& node) {
    return node.report ? node.report->disk.total : 0;
  });
  std::string line = PolicyText(*policy);
  if (largest->report && largest->report->disk.total != 0) {
    const api::DiskUse& disk = largest->report->disk;
    line += "; " + text::SizeText(disk.total) + " on disk, " + text::SizeText(disk.live) +
            " of live data";
    if (reports.size() > 1) {
      line += " (node " + std::to_string(largest->node) + ", the largest)";
    }
  }
  return line + "\n";
}

/// The nodes that report the same checkpoint.
struct CheckpointHolders {
  std::vector<NodeId> nodes = {};
  std::uint64_t bytes = 0;

  void Add(NodeId node, std::uint64_t size) {
    nodes.push_back(node);
    bytes = std::max(bytes, size);
  }
  [[nodiscard]] std::string SizeSuffix() const {
    return bytes == 0 ? "" : ", " + text::SizeText(bytes);
  }
};

}  // namespace

std::string PolicyText(const RetentionPolicy& policy) {
  return "retain " + FormatRetentionPolicy(policy) + (policy.drop_hashes ? " --drop-hashes" : "");
}

std::string PeriodText(const RetentionPolicy& policy) {
  const std::uint64_t seconds = policy.seconds;
  return seconds % 86'400 == 0 ? text::Plural(seconds / 86'400, "day")
         : seconds % 3600 == 0 ? text::Plural(seconds / 3600, "hour")
         : seconds % 60 == 0   ? text::Plural(seconds / 60, "minute")
                               : text::Plural(seconds, "second");
}

std::string RetentionLines(const std::vector<client::NodeReport>& reports) {
  std::map<Slot, CheckpointHolders> bases;
  std::map<Slot, CheckpointHolders> pending;
  Slot agreed = 0;
  std::string waits_for;
  for (const client::NodeReport& node : reports) {
    if (node.report) {
      const api::ReplicaStatus& status = node.report->replica;
      bases[status.base].Add(node.node, status.base_bytes);
      pending[status.pending].Add(node.node, status.pending_bytes);
      agreed = std::max(agreed, status.agreed);
      if (status.role == api::NodeRole::kLeader && status.quorum && status.agreed <= status.base) {
        waits_for = status.pruning_waits;
      }
    }
  }
  bases.erase(0);
  std::string lines = PolicyLine(reports);
  for (const auto& [slot, holders] : bases) {
    lines += "base: slot " + std::to_string(slot) + " at " + text::NodesText(holders.nodes) +
             " (the blocks below it are pruned)" + holders.SizeSuffix() + "\n";
  }
  if (!pending.empty() && pending.rbegin()->first > agreed) {
    const auto& [slot, holders] = *pending.rbegin();
    lines += "pending checkpoint: slot " + std::to_string(slot) + holders.SizeSuffix() +
             (waits_for.empty() ? "" : "; it waits for " + waits_for) + "\n";
  }
  return lines;
}

std::string PrunedText(Slot base, const std::vector<client::UnprunedNode>& unpruned) {
  std::string lines =
      (unpruned.empty() ? "pruned the blocks below slot "
                        : "the cluster has agreed to prune the blocks below slot ") +
      text::CountText(base) + "\n";
  for (const auto& [node, reason] : unpruned) {
    lines += "node " + std::to_string(node) + " prunes later: " + reason + "\n";
  }
  return lines;
}

std::string RetentionRecordText(const Request& request) {
  if (const std::optional<RetentionPolicy> policy = ParseRetainRequest(request)) {
    return PolicyText(*policy);
  }
  if (const std::optional<CheckpointRecord> record = ParseCheckpointRequest(request)) {
    return record->forced ? "checkpoint, ordered by `cairn prune`" : "checkpoint";
  }
  if (const std::optional<PruneRecord> record = ParsePruneRequest(request)) {
    return "prune below slot " + std::to_string(record->slot) + ": " +
           (record->imported ? "imported " : "") + "checkpoint " + record->digest.Hex() +
           " at revision " + std::to_string(record->revision);
  }
  return api::NameOf(request.op) + " " + text::Quote(request.value);
}

}  // namespace cairn::cli
