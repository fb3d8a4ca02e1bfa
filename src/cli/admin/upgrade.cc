#include <algorithm>
#include <vector>

#include "base/common/version.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"

namespace cairn::cli {
namespace {

struct UpgradeOptions {
  std::vector<NodeId> without;
  ClusterVersion to = 0;  // 0 selects DefaultUpgradeTarget.
  bool dry_run = false;
};

/// Returns the newest version that both this binary and at least one node support.
ClusterVersion DefaultUpgradeTarget(const std::vector<client::NodeReport>& reports) {
  ClusterVersion newest = 0;
  for (const client::NodeReport& node : reports) {
    newest = std::max(newest, node.report ? node.report->replica.speaks : 0);
  }
  return newest == 0 ? kNewestVersion : std::clamp(newest, kSecondVersion, kNewestVersion);
}

/// Applies the leader's checks (replica::CheckUpgrade) to the nodes' reports.
Status CheckMembersCanUpgrade(const api::ManageCall& call,
                              const client::MembershipView& membership) {
  Status absent;
  for (const client::MemberState& state : membership.members) {
    const std::string id = std::to_string(state.member.id);
    if (state.connected && state.supported_version < call.version) {
      return Status::Usage("node " + id + " runs a release that is too old for cluster version " +
                           std::to_string(call.version) +
                           ": restart it with the new release first");
    }
    if (!state.connected && (call.skipped_nodes >> state.member.id & 1U) == 0) {
      absent = Status::Unavailable("node " + id + " is not connected to the leader: start it, " +
                                   "or leave it out with --without " + id);
    }
  }
  return absent;
}

client::OperationResult RequestUpgrade(client::Client* client, ClusterVersion version,
                                       const UpgradeOptions& options,
                                       const health::Summary& summary) {
  api::ManageCall call{.kind = api::ManageCall::Kind::kUpgrade, .version = version};
  const std::vector<config::NodeAddress> nodes = client->nodes();
  for (const NodeId node : options.without) {
    if (std::ranges::find(nodes, node, &config::NodeAddress::id) == nodes.end()) {
      return client::ToOperationResult(Status::Usage(
          "the cluster has no node " + std::to_string(node) + "; `cairn status` shows the nodes"));
    }
    call.skipped_nodes |= 1U << node;
  }
  if (!options.dry_run) {
    return client->Manage(call);
  }
  // An upgrade to the first version is a no-op, but verifies the leader and the admin role.
  const client::OperationResult probe =
      client->Manage({.kind = call.kind, .version = kFirstVersion});
  if (probe.code == Code::kUnknownOutcome) {
    return client::ToOperationResult(Status::Unavailable("no leader answers; see `cairn status`"));
  }
  return probe.ok() && version > summary.version
             ? client::ToOperationResult(CheckMembersCanUpgrade(call, summary.roll))
             : probe;
}

void WarnAboutBackupRights(const Invocation& command) {
  std::vector<std::string> names;
  for (const config::Client& client : command.client->cluster().clients) {
    if (client.caller.role != api::Role::kAdmin && api::RightsOf(client.caller).may_back_up) {
      names.push_back(text::Quote(client.caller.name));
    }
  }
  if (!names.empty()) {
    *command.streams.err << "A backup will contain the hashes of users' passwords. These file "
                            "clients may make backups, because they have no prefixes: "
                         << text::JoinWords(names) << "." << std::endl;
  }
}

int RunUpgrade(const Invocation& command, const UpgradeOptions& options) {
  const std::vector<client::NodeReport> reports = command.client->StatusOfAll();
  const health::Summary summary = health::Summarize(reports);
  const ClusterVersion before = summary.version;
  const ClusterVersion target = options.to != 0 ? options.to : DefaultUpgradeTarget(reports);
  const ClusterVersion after = std::max(before, target);
  if (after > before && !command.json) {
    *command.streams.err
        << "An upgrade can't be undone: every node will need a release that supports "
        << "cluster version " << after << "." << std::endl;
  }
  if (before < kSixthVersion && after >= kSixthVersion) {
    WarnAboutBackupRights(command);
  }
  client::OperationResult result = client::ToOperationResult(Status::Ok());
  if (options.to != 0 && options.to < before) {
    result = client::ToOperationResult(Status::Usage(
        "the cluster has version " + std::to_string(before) +
        ", and a version never falls; to go back, restore a backup from before the upgrade"));
  } else {
    result = RequestUpgrade(command.client, target, options, summary);
  }
  const bool changed = result.ok() && after > before && !options.dry_run;
  if (command.json) {
    text::Json json = OperationJson({"upgrade", {}, {}}, result, false);
    json["cluster_version"] =
        result.ok() ? text::Json(changed ? after : before) : text::Json(nullptr);
    json["target_version"] = after;
    json["changed"] = changed;
    *command.streams.out << text::Dump(json) << "\n";
  } else if (!result.ok()) {
    *command.streams.err << "cairn upgrade: " << result.message << "\n";
  } else if (changed) {
    *command.streams.out << "cluster version " << after
                         << (result.slot == 0 ? "" : " from slot " + text::CountText(result.slot))
                         << "\n";
  } else if (after > before) {
    *command.streams.out << "cluster version " << before << " would become " << after
                         << "; nothing was changed\n";
  } else {
    *command.streams.out << "cluster version " << after << " already; nothing was changed\n";
  }
  return FinishOutput(command.streams, result.code);
}

}  // namespace

void AddUpgrade(CLI::App* parent, const std::shared_ptr<Context>& context) {
  auto options = std::make_shared<UpgradeOptions>();
  CLI::App* app = AddCommand(
      parent, context, "upgrade",
      "Raise the cluster version once all nodes run the new release; this can't be undone", options,
      RunUpgrade);
  app->add_option("--to", options->to, "stop at this cluster version (default: the newest)")
      ->check(CLI::Range(kSecondVersion, kNewestVersion).description(""))
      ->type_name("N");
  app->add_flag("--dry-run", options->dry_run,
                "only check that the nodes are ready, and show the resulting version");
  AddNodes(app, "--without", &options->without,
           "upgrade although this node is down; it can rejoin only with the new release");
}

}  // namespace cairn::cli
