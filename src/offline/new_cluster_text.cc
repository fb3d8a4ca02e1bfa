#include "offline/new_cluster_text.h"

#include <fmt/format.h>

#include <utility>

#include "base/common/roster.h"
#include "base/text/text.h"
#include "core/chain/recovery.h"

namespace cairn::offline {
namespace {

/// Returns "" if the members are unchanged and all of them vote.
std::string NewMembersText(const NewCluster& cluster) {
  std::vector<NodeId> nodes;
  std::string text;
  for (const NewDirectory& directory : cluster.directories) {
    nodes.push_back(directory.node);
    if (directory.role != MemberRole::kVoter) {
      text += fmt::format("Node {0} has no vote, as before: see `cairn member promote {0}`.\n",
                          directory.node);
    }
  }
  return nodes == cluster.nodes_before
             ? text
             : fmt::format(
                   "THE MEMBERS CHANGE from {} to {}, as the cluster file has them.\n"
                   "A client needs a file that names one of these at its address. Write the "
                   "cluster key\n"
                   "into the nodes' file (`key` in [cluster]), so that an empty directory joins "
                   "them.\n",
                   text::NodesText(cluster.nodes_before), text::NodesText(nodes)) +
                   text;
}

}  // namespace

std::string ShellQuote(const std::string& word) {
  std::string quoted = "'";
  for (const char c : word) {
    quoted += c == '\'' ? "'\\''" : std::string(1, c);
  }
  const char* plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-+:@%";
  return word.find_first_not_of(plain) == std::string::npos ? word : quoted + "'";
}

std::string StartCommandsText(const std::vector<NewDirectory>& directories) {
  std::string text;
  for (const NewDirectory& directory : directories) {
    text +=
        fmt::format("  cairn server {} --data {}\n", directory.node, ShellQuote(directory.path));
  }
  return text;
}

text::Json DirectoriesJson(const std::vector<NewDirectory>& directories) {
  text::Json json = text::Json::array();
  for (const NewDirectory& directory : directories) {
    text::Json node;
    node["id"] = directory.node;
    node["incarnation"] = FormatIncarnation(directory.incarnation);
    node["directory"] = directory.path;
    node["role"] = std::string(MemberRoleName(directory.role));
    json.push_back(std::move(node));
  }
  return json;
}

std::string ConsequencesText(const NewCluster& cluster, bool has_keys) {
  const Slot tip = cluster.closing_block->slot() - 1;
  std::string text = NewMembersText(cluster);
  if (!cluster.users.empty()) {
    std::vector<std::string> names;
    names.reserve(cluster.users.size());
    for (const std::string& name : cluster.users) {
      names.push_back(text::Quote(name, name.size()));
    }
    text += fmt::format(
        "THE USERS ARE THOSE OF {}, with the credentials and rights of that time:\n{}.\nRepeat "
        "any later revocation.{}\n",
        text::TimeText(cluster.time), text::JoinWords(names),
        has_keys
            ? ""
            : " THE CLUSTER FILE HAS NO KEYS, so no rights are enforced: run `cairn keys init`.");
  }
  if (cluster.chain_ahead > 60 * kSecond) {
    text +=
        "CHECK THE CLOCK: the old cluster's newest block is dated after the time on this machine.\n"
        "If this machine's clock is wrong, set it, delete the new directories and run the command\n"
        "again, because the new revisions come from it. If it is right, no action is needed.\n";
  }
  text += fmt::format(
      "The new directories have cluster version {3}, and need a release that supports it.\n"
      "They refuse every node that runs on an older directory.\n"
      "\n"
      "What clients must know:\n"
      "- Writes after slot {0} (revision {1}) are lost. Leases restart with their full TTL.\n"
      "- Revisions continue from {2}, {4}. A read or a watch\n"
      "  at a lost revision gets `compacted`, and its client must read the keys again.\n",
      tip, cluster.revision, cluster.new_revision, cluster.version,
      cluster.is_bumped ? "which must be above all lost ones" : "so none is issued twice");
  if (cluster.recoveries.empty()) {
    return text;
  }
  text += fmt::format(
      "- The cluster key stays, and receipts up to slot {} remain valid. The nodes sign with new "
      "keys,\n"
      "  so anyone who verifies a new receipt, head or backup must add:\n\n ",
      tip);
  for (const auto& recovery : cluster.recoveries) {
    text += " --accept-recovery " + chain::FormatRecovery(recovery);
  }
  return text +
         "\n\n"
         "  Run `cairn head` once with that option to save it for the current user. A saved head\n"
         "  of the lost history is kept as evidence.\n"
         "- Backups from cron fail until you add the option to `cairn backup` and `cairn backup "
         "verify`.\n"
         "  Begin a new series, too: make the next backup without --after.\n";
}

text::Json NewClusterJson(const NewCluster& cluster) {
  text::Json json;
  json["tip"] = cluster.closing_block->slot() - 1;
  json["revision"] = cluster.revision;
  json["time"] = cluster.time;
  json["slot"] = cluster.closing_block->slot();
  json["hash"] = cluster.closing_block->hash.Hex();
  json["base"] = cluster.base;
  json["new_revision"] = cluster.new_revision;
  json["cluster_key"] =
      cluster.cluster_key.empty() ? text::Json() : text::Json(cluster.cluster_key);
  json["accept_recovery"] = nullptr;
  json["recoveries"] = text::Json::array();
  for (const auto& recovery : cluster.recoveries) {
    json["accept_recovery"] = chain::FormatRecovery(recovery);
    json["recoveries"].push_back(chain::FormatRecovery(recovery));
  }
  json["nodes"] = DirectoriesJson(cluster.directories);
  json["users"] = cluster.users;
  json["nodes_before"] = cluster.nodes_before;
  return json;
}

}  // namespace cairn::offline
