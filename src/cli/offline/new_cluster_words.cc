#include "cli/offline/new_cluster_words.h"

#include <fmt/format.h>

#include <utility>

#include "base/common/roster.h"
#include "base/text/text.h"
#include "core/chain/recovery.h"

namespace cairn::offline {
namespace {

/// Returns "" if the members are unchanged and all of them vote.
std::string NewMembersText(const NewCluster& made) {
  std::vector<NodeId> nodes;
  std::string text;
  for (const NewDirectory& directory : made.directories) {
    nodes.push_back(directory.node);
    if (directory.role != MemberRole::kVoter) {
      text += fmt::format("Node {0} has no vote, as before: see `cairn member promote {0}`.\n",
                          directory.node);
    }
  }
  return nodes == made.nodes_before
             ? text
             : fmt::format(
                   "THE MEMBERS CHANGE from {} to {}, as the cluster file has them.\n"
                   "A client needs a file that names one of these at its address. Write the "
                   "cluster key\n"
                   "into the nodes' file (`key` in [cluster]), so that an empty directory joins "
                   "them.\n",
                   text::NodesText(made.nodes_before), text::NodesText(nodes)) +
                   text;
}

}  // namespace

std::string ShellWord(const std::string& word) {
  std::string quoted = "'";
  for (const char c : word) {
    quoted += c == '\'' ? "'\\''" : std::string(1, c);
  }
  const char* plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-+:@%";
  return word.find_first_not_of(plain) == std::string::npos ? word : quoted + "'";
}

std::string StartLines(const std::vector<NewDirectory>& directories) {
  std::string text;
  for (const NewDirectory& directory : directories) {
    text += fmt::format("  cairn server {} --data {}\n", directory.node, ShellWord(directory.path));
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
    node["role"] = std::string(NameOfRole(directory.role));
    json.push_back(std::move(node));
  }
  return json;
}

std::string ConsequencesText(const NewCluster& made) {
  const Slot tip = made.decision->slot() - 1;
  std::string text = NewMembersText(made);
  if (made.chain_ahead > 60 * kSecond) {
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
      tip, made.revision, made.new_revision, made.version,
      made.is_bumped ? "which must be above all lost ones" : "so none is issued twice");
  if (made.recoveries.empty()) {
    return text;
  }
  text += fmt::format(
      "- The cluster key stays, and receipts up to slot {} remain valid. The nodes sign with new "
      "keys,\n"
      "  so anyone who verifies a new receipt, head or backup must add:\n\n ",
      tip);
  for (const auto& recovery : made.recoveries) {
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

text::Json NewClusterJson(const NewCluster& made) {
  text::Json json;
  json["tip"] = made.decision->slot() - 1;
  json["revision"] = made.revision;
  json["time"] = made.time;
  json["slot"] = made.decision->slot();
  json["hash"] = made.decision->hash.Hex();
  json["base"] = made.base;
  json["new_revision"] = made.new_revision;
  json["cluster_key"] = made.cluster_key.empty() ? text::Json() : text::Json(made.cluster_key);
  json["accept_recovery"] = nullptr;
  json["recoveries"] = text::Json::array();
  for (const auto& recovery : made.recoveries) {
    json["accept_recovery"] = chain::FormatRecovery(recovery);
    json["recoveries"].push_back(chain::FormatRecovery(recovery));
  }
  json["nodes"] = DirectoriesJson(made.directories);
  json["nodes_before"] = made.nodes_before;
  return json;
}

}  // namespace cairn::offline
