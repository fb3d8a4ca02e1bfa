#include "client/cluster_faults.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "client/admin.h"
#include "client/membership_view.h"

namespace cairn::client {
namespace {

using FaultKind = api::FaultCall::Kind;

/// The call that clears each fault. Crashes come first, because the other calls may cause a commit.
constexpr std::pair<api::NoteCode, FaultKind> kFaultRemedies[] = {
    {api::NoteCode::kCrashBefore, FaultKind::kCrashNever},
    {api::NoteCode::kCrashAfter, FaultKind::kCrashNever},
    {api::NoteCode::kSlowDisk, FaultKind::kSlowDisk},
    {api::NoteCode::kFullDisk, FaultKind::kFreeDisk},
    {api::NoteCode::kFakeSync, FaultKind::kRealSync},
    {api::NoteCode::kDelay, FaultKind::kDelay},
    {api::NoteCode::kHoldAccepted, FaultKind::kRelease},
    {api::NoteCode::kHoldPromise, FaultKind::kRelease},
    {api::NoteCode::kHoldDecided, FaultKind::kRelease},
    {api::NoteCode::kPause, FaultKind::kResume}};

/// Sends faults to the running members. A failure at one node does not stop the other calls.
struct FaultSender {
  Client* client;
  std::map<NodeId, api::StatusReport> running = {};
  std::set<NodeId> down = {};
  Status failure = {};

  void Fail(const Status& error) {
    failure = HidesUnknownOutcome(failure.code(), error.code()) ? failure : error;
  }

  Status FindRunning() {
    const auto reports = AwaitReports(*client, [](const api::StatusReport&) { return true; });
    CAIRN_RETURN_IF_ERROR(reports.status());
    for (const config::NodeAddress& node : client->nodes()) {
      if (const api::StatusReport* report = FindReport(reports.value(), node.id)) {
        running[node.id] = *report;
      } else if (Link& link = client->link(node.id); !link.Connected() && !link.IsListening()) {
        down.insert(node.id);
      } else if (const auto late =
                     Expect<api::StatusReport>(client->Ask(node.id, api::StatusCall{}, true));
                 late.ok()) {
        running[node.id] = late.value();  // A node with a slow disk can miss the first round.
      } else {
        Fail(late.status());
      }
    }
    return Status::Ok();
  }

  std::string Send(NodeId node, const api::FaultCall& call) {
    if (!running.contains(node)) {
      return "";
    }
    const Result<std::string> done = SendAdminCall(*client, node, call);
    if (!done.ok()) {
      Fail(done.status());
      running.erase(node);
    }
    return done.ok() ? done.value() : "";
  }

  /// Calls both ends, so that the change is in force when the command returns.
  void SetLink(FaultKind kind, NodeId a, NodeId b) {
    Send(a, {kind, a, b});
    Send(b, {kind, b, a});
  }
};

}  // namespace

Result<std::string> Partition(Client& client, const std::vector<NodeId>& nodes) {
  FaultSender sender{&client};
  CAIRN_RETURN_IF_ERROR(sender.FindRunning());
  std::set<NodeId> members;
  for (const config::NodeAddress& node : client.nodes()) {
    members.insert(node.id);
  }
  const std::set<NodeId> side(nodes.begin(), nodes.end());
  if (side.empty() || side == members || !std::ranges::includes(members, side)) {
    return Status::Usage(
        "the cluster has " + text::NodesText(members) +
        "; name the members on one side of the partition, and leave at least one for the other");
  }
  std::set<NodeId> others = members;
  std::erase_if(others, [&side](NodeId node) { return side.contains(node); });
  const std::string report = text::NodesText(side) + (side.size() == 1 ? " is" : " are") +
                             " cut off from " + text::NodesText(others);
  for (const NodeId a : side) {
    for (const NodeId b : others) {
      sender.SetLink(FaultKind::kFailLink, a, b);
      if (sender.down.contains(a) && sender.down.contains(b)) {
        sender.Fail(Status::Unavailable(
            text::NodesText(std::set{a, b}) +
            " are both down, so their link is not cut; repeat the command when one runs"));
      }
    }
  }
  return sender.failure.ok() ? Result<std::string>(report) : sender.failure;
}

Result<std::string> Heal(Client& client) {
  FaultSender sender{&client};
  CAIRN_RETURN_IF_ERROR(sender.FindRunning());
  const std::map<NodeId, api::StatusReport> before = sender.running;
  std::string report;
  std::set<std::pair<NodeId, FaultKind>> cleared;
  for (const auto& [fault, remedy] : kFaultRemedies) {
    for (const auto& [node, status] : before) {
      if (status.coded_notes.contains(fault) && cleared.emplace(node, remedy).second) {
        report += sender.Send(node, {remedy}) + "\n";
      }
    }
  }
  std::set<std::pair<NodeId, NodeId>> cut;
  for (const auto& [node, status] : before) {
    for (const api::LinkStatus& link : status.links) {
      if (link.state == api::LinkState::kCut && cut.emplace(std::minmax(node, link.peer)).second) {
        sender.SetLink(FaultKind::kFixLink, node, link.peer);
      }
    }
  }
  if (!cut.empty()) {
    report += "restored " + std::to_string(cut.size()) + (cut.size() == 1 ? " link; " : " links; ");
  }
  report += "no injected fault is active";
  report += sender.down.empty() ? "" : "; still down: " + text::NodesText(sender.down);
  return sender.failure.ok() ? Result<std::string>(report) : sender.failure;
}

}  // namespace cairn::client
