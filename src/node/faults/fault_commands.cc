#include "node/faults/fault_commands.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/common/return_if_error.h"
#include "base/system/log_context.h"
#include "base/text/text.h"

namespace cairn::node {

Result<std::string> FaultCommands::Run(const api::FaultCall& call) {
  using Kind = api::FaultCall::Kind;
  if (call.kind > Kind::kFailProcess) {
    return Inject(call);
  }
  if (call.kind != Kind::kFailProcess) {
    return ChangeLink(call.kind == Kind::kFailLink, call.a, call.b);
  }
  const Status failed = FailProcess();
  return failed.ok() ? Result<std::string>("") : failed;
}

Status FaultCommands::CheckAllowed() const {
  return settings_->cluster().allow_faults
             ? Status::Ok()
             : Status::Denied(
                   "faults are not allowed in this cluster: set allow_faults = true in " +
                   settings_->cluster().path + " and start the nodes again");
}

bool FaultCommands::HasPeer(NodeId node) const {
  return std::ranges::count(peers_->peers(), node) > 0;
}

Result<std::string> FaultCommands::ChangeLink(bool cut, NodeId a, NodeId b) {
  CAIRN_RETURN_IF_ERROR(CheckAllowed());
  const NodeId peer = a == self_ ? b : a;
  if ((a != self_ && b != self_) || !HasPeer(peer)) {
    return Status::Usage("a link connects two different nodes of the cluster, and this is node " +
                         std::to_string(self_) +
                         ": give the command to one of the two, for example " +
                         (cut ? "failLink(" : "fixLink(") + std::to_string(self_) + "," +
                         std::to_string(self_ == 1 ? 2 : 1) + ")");
  }
  const std::string link =
      "the link between node " + std::to_string(self_) + " and node " + std::to_string(peer);
  const system::ScopedLogPeers log_peer{peer};
  if (cut) {
    peers_->FailLink(peer);
    trace_->OnStateChange();
    spdlog::warn("{} is cut, in both directions", link);
    return link + " is cut, in both directions";
  }
  peers_->FixLink(peer);
  trace_->OnStateChange();
  spdlog::warn("{} is restored", link);
  return link + " is restored";
}

Status FaultCommands::FailProcess() {
  CAIRN_RETURN_IF_ERROR(CheckAllowed());
  injector_->Kill("failProcess");
  return Status::Ok();
}

Result<std::string> FaultCommands::Inject(const api::FaultCall& call) {
  CAIRN_RETURN_IF_ERROR(CheckAllowed());
  Result<std::string> result = injector_->Apply(call);
  CAIRN_RETURN_IF_ERROR(result.status());
  trace_->OnStateChange();
  std::string message = "node " + std::to_string(self_) + ": " + result.value();
  const system::ScopedLogPeers log_peer{call.kind != api::FaultCall::Kind::kDelay ? 0
                                        : call.b != 0                             ? call.b
                                                      : OnlyNode(peers_->peers())};
  spdlog::warn("injected fault: {}", result.value());
  return message;
}

std::string FaultCommands::Reconnect(const std::vector<NodeId>& excluded) {
  peers_->Reconnect(excluded);
  excluded_nodes_ = excluded;
  std::vector<NodeId> reached;
  std::vector<NodeId> cut;
  for (const NodeId node : peers_->peers()) {
    if (std::ranges::find(excluded, node) != excluded.end()) {
      continue;
    }
    reached.push_back(node);
    if (peers_->IsCut(node)) {
      cut.push_back(node);
    }
  }
  std::string message = reached.empty() ? "all connections are closed"
                                        : "the connections to " + text::NodesText(reached) +
                                              " were closed and are being opened again";
  if (!excluded.empty()) {
    message += "; " + text::NodesText(excluded) + (excluded.size() == 1 ? " is" : " are") +
               " left out: no messages go there or come from there until the next reconnect";
  }
  if (!cut.empty()) {
    message += "; the " + std::string(cut.size() == 1 ? "link to " : "links to ") +
               text::NodesText(cut) + (cut.size() == 1 ? " stays" : " stay") +
               " cut until fixLink restores " + (cut.size() == 1 ? "it" : "them");
  }
  const system::ScopedLogPeers log_peer{OnlyNode(reached), OnlyNode(excluded), OnlyNode(cut)};
  spdlog::info(message);
  return message;
}

}  // namespace cairn::node
