#include "dev/dev_members.h"

#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/keys/key_file.h"
#include "base/system/clock.h"
#include "client/admin.h"
#include "config/members_file.h"
#include "dev/dev_file.h"
#include "health/summary.h"

namespace cairn::dev {
namespace {

constexpr Micros kDevChangeTimeout = 30 * kSecond;

/// Renames whatever a former node with the same id left at `path`.
Status RenameLeftover(const std::string& path, Slot admission_slot) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) {
    std::filesystem::rename(path, path + ".before-slot-" + std::to_string(admission_slot), error);
  }
  return error ? Status::Other("can't rename " + path + ": " + error.message()) : Status::Ok();
}

/// Moves an old data directory aside, and saves the new member's key if it has one.
Status PrepareDevNodeFiles(const config::Cluster& file, NodeId node,
                           const std::optional<keys::KeyFile>& key, Slot admission_slot) {
  CAIRN_RETURN_IF_ERROR(RenameLeftover(config::DefaultDataDirectory(file, node), admission_slot));
  if (!key) {
    return Status::Ok();
  }
  const std::string path =
      std::filesystem::path(file.path).parent_path() / "keys" / (key->name + ".key");
  CAIRN_RETURN_IF_ERROR(RenameLeftover(path, admission_slot));
  return keys::SaveKeyFile(path, *key);
}

/// Sets or removes the node's entry in the cluster file, and makes the other members reload it.
Status UpdateDevNodeEntry(client::Client& client, const client::MembershipView& membership,
                          NodeId node, const std::optional<config::NodeAddress>& entry) {
  config::Cluster file = client.cluster();
  std::erase_if(file.nodes, [node](const config::NodeAddress& each) { return each.id == node; });
  if (entry) {
    file.nodes.push_back(*entry);
  } else if (file.nodes.empty()) {
    file.nodes = config::ResolveNodes(membership.table, client.cluster());
  }
  CAIRN_RETURN_IF_ERROR(RewriteDevFile(file, membership.cluster_key));
  for (const client::MemberState& state : membership.members) {
    if (state.connected && state.member.id != node) {
      (void)client::Reload(client, state.member.id);  // The node logs the reason for a failure.
    }
  }
  return Status::Ok();
}

Result<std::string> DescribeDevChange(const client::MemberChangeResult& outcome) {
  if (!outcome.result.ok()) {
    return Status(outcome.result.code, outcome.result.message);
  }
  return outcome.result.value + "; " + health::FaultToleranceText(outcome.membership);
}

}  // namespace

DevMembers::DevMembers(ClientFactory open_client, DevNodes* nodes, ReservedPorts* ports,
                       std::function<void(const std::string&)> on_progress)
    : open_client_(std::move(open_client)),
      nodes_(nodes),
      ports_(ports),
      on_progress_(std::move(on_progress)) {}

Result<std::string> DevMembers::RunChange(ChangeFunction change, NodeId node) {
  const std::unique_lock lock(change_mutex_, std::try_to_lock);
  if (!lock.owns_lock()) {
    return Status::Unavailable("members change one at a time: wait until the last change is done");
  }
  const Result<std::unique_ptr<client::Client>> opened = open_client_();
  CAIRN_RETURN_IF_ERROR(opened.status());
  client::Client& client = *opened.value();
  client::MembershipView membership;
  CAIRN_RETURN_IF_ERROR(CheckIsDevFile(client.cluster()));
  CAIRN_RETURN_IF_ERROR(client::AwaitMembership(client, &membership));
  if (membership.cluster_key.empty()) {
    return Status::Unavailable("the cluster has no key yet: try again in a moment");
  }
  return (this->*change)(client, membership, node);
}

Result<std::string> DevMembers::DoAdd(client::Client& client,
                                      const client::MembershipView& membership, NodeId node) {
  if (node == 0) {
    for (node = 1; membership.Find(node) != nullptr;) {
      ++node;
    }
  }
  CAIRN_RETURN_IF_ERROR(client::CheckMemberId(node));
  if (membership.Find(node) != nullptr) {
    return Status::Usage("node " + std::to_string(node) +
                         " is a member already; add without a number takes a free id");
  }
  const Result<config::NodeAddress> address = ChooseDevNodeAddress(client.cluster(), node, ports_);
  CAIRN_RETURN_IF_ERROR(address.status());
  config::NodeAddress entry = address.value();
  std::optional<keys::KeyFile> key;
  if (client.cluster().has_keys()) {
    key = keys::NewKeyFile("node" + std::to_string(node));
    entry.key = key->link.public_key;
  }
  const auto start = [&](const client::MembershipView& current) {
    nodes_->StopIfRunning(node, SIGTERM);  // A removed node may still run.
    CAIRN_RETURN_IF_ERROR(
        PrepareDevNodeFiles(client.cluster(), node, key, current.table.changed_slot));
    CAIRN_RETURN_IF_ERROR(UpdateDevNodeEntry(client, current, node, entry));
    return nodes_->Start(node);
  };
  const client::MemberChangeRequest request{.kind = client::MemberChangeRequest::Kind::kAdd,
                                            .node = node,
                                            .address = config::ToMember(entry).address};
  return DescribeDevChange(RequestAndWait(client, request, start));
}

Result<std::string> DevMembers::DoRemove(client::Client& client,
                                         const client::MembershipView& /*membership*/,
                                         NodeId node) {
  client::MemberChangeResult outcome =
      RequestAndWait(client, {.kind = client::MemberChangeRequest::Kind::kRemove, .node = node},
                     [](const client::MembershipView&) { return Status::Ok(); });
  if (outcome.result.ok()) {
    nodes_->StopIfRunning(node, SIGTERM);
    CAIRN_RETURN_IF_ERROR(UpdateDevNodeEntry(client, outcome.membership, node, std::nullopt));
    outcome.result.value = "node " + std::to_string(node) + " is removed and switched off";
  }
  return DescribeDevChange(outcome);
}

client::MemberChangeResult DevMembers::RequestAndWait(
    client::Client& client, const client::MemberChangeRequest& request,
    const std::function<Status(const client::MembershipView&)>& on_recorded) const {
  const Micros deadline = system::MonotonicNow() + kDevChangeTimeout;
  Status status;
  client::MemberChangeResult outcome = client::ChangeMembers(
      client, request,
      {.on_progress = on_progress_,
       .on_recorded =
           [&](const client::MembershipView& membership) { status = on_recorded(membership); },
       .should_continue = [&] { return status.ok() && system::MonotonicNow() < deadline; }});
  if (!status.ok()) {
    const std::string id = std::to_string(request.node);
    outcome.result = client::ErrorResult(
        status.code(), status.message() + "; remove " + id + " takes node " + id + " out again");
  }
  return outcome;
}

}  // namespace cairn::dev
