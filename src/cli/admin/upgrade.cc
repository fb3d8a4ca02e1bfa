#include "cli/admin/upgrade.h"

#include <algorithm>
#include <vector>

#include "base/common/version.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

/// The newest version that this program and any node run, which `status` names too.
ClusterVersion TargetOfUpgrade(const std::vector<client::NodeReport>& reports) {
  ClusterVersion newest = 0;
  for (const client::NodeReport& node : reports) {
    newest = std::max(newest, node.report ? node.report->replica.speaks : 0);
  }
  return newest == 0 ? kNewestVersion : std::clamp(newest, kSecondVersion, kNewestVersion);
}

client::OperationResult AskForUpgrade(client::Client* client, ClusterVersion version,
                                      const std::vector<NodeId>& without) {
  api::ManageCall call{.kind = api::ManageCall::Kind::kUpgrade, .version = version};
  const std::vector<config::NodeAddress> nodes = client->nodes();
  for (const NodeId node : without) {
    if (std::ranges::find(nodes, node, &config::NodeAddress::id) == nodes.end()) {
      return client::ResultOf(Status::Usage("the cluster has no node " + std::to_string(node) +
                                            "; `cairn status` shows the nodes"));
    }
    call.without |= 1U << node;
  }
  return client->Manage(call);
}

int RunUpgrade(const Invocation& verb, const std::vector<NodeId>& without) {
  const std::vector<client::NodeReport> reports = verb.client->StatusOfAll();
  const ClusterVersion before = Summarize(reports).version;
  const ClusterVersion target = TargetOfUpgrade(reports);
  const client::OperationResult result = AskForUpgrade(verb.client, target, without);
  const ClusterVersion after = std::max(before, target);
  const bool changed = result.ok() && after > before;
  if (verb.json) {
    text::Json json = OperationJson({"upgrade", {}, {}}, result, false);
    json["cluster_version"] = result.ok() ? text::Json(after) : text::Json(nullptr);
    json["changed"] = changed;
    *verb.streams.out << text::Dump(json) << "\n";
  } else if (!result.ok()) {
    *verb.streams.err << "cairn upgrade: " << result.message << "\n";
  } else if (changed) {
    *verb.streams.err
        << "This can't be undone: from now on, every node needs a release that supports "
        << "cluster version " << after << ".\n";
    *verb.streams.out << "cluster version " << after
                      << (result.slot == 0 ? "" : " from slot " + text::CountText(result.slot))
                      << "\n";
  } else {
    *verb.streams.out << "cluster version " << after << " already; nothing was changed\n";
  }
  return Written(verb.streams, result.code);
}

}  // namespace

void AddUpgrade(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto without = std::make_shared<std::vector<NodeId>>();
  CLI::App* command = AddVerb(
      app, context, "upgrade",
      "Raise the cluster version once all nodes run the new release; this can't be undone",
      std::make_shared<Words>(),
      [without](const Invocation& verb, const Words&) { return RunUpgrade(verb, *without); });
  AddNodes(command, "--without", without.get(),
           "upgrade although this node is down; it can rejoin only with the new release");
}

}  // namespace cairn::cli
