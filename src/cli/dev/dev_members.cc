#include "cli/dev/dev_members.h"

#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/keys/key_file.h"
#include "base/system/clock.h"
#include "cli/dev/dev_file.h"
#include "cli/render/members_text.h"
#include "cli/verb.h"
#include "client/admin.h"
#include "config/members_file.h"

namespace cairn::cli {
namespace {

constexpr Micros kLongestDevChange = 30 * kSecond;

/// Renames whatever a former node with the same id left at `path`.
Status MakeWayAt(const std::string& path, Slot admitted) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) {
    std::filesystem::rename(path, path + ".before-slot-" + std::to_string(admitted), error);
  }
  return error ? Status::Other("can't rename " + path + ": " + error.message()) : Status::Ok();
}

/// Moves an old data directory aside, and saves the new member's key if it has one.
Status FurnishDevNode(const config::Cluster& file, NodeId node,
                      const std::optional<keys::KeyFile>& key, Slot admitted) {
  CAIRN_RETURN_IF_ERROR(MakeWayAt(config::DefaultDataDirectory(file, node), admitted));
  if (!key) {
    return Status::Ok();
  }
  const std::string path =
      std::filesystem::path(file.path).parent_path() / "keys" / (key->name + ".key");
  CAIRN_RETURN_IF_ERROR(MakeWayAt(path, admitted));
  return keys::SaveKeyFile(path, *key);
}

/// Sets or removes the node's entry in the cluster file, and makes the other members reload it.
Status RelistDevNode(client::Client& client, const client::Roll& roll, NodeId node,
                     const std::optional<config::NodeAddress>& entry) {
  config::Cluster file = client.cluster();
  std::erase_if(file.nodes, [node](const config::NodeAddress& each) { return each.id == node; });
  if (entry) {
    file.nodes.push_back(*entry);
  } else if (file.nodes.empty()) {
    file.nodes = config::NodesOf(roll.table, client.cluster());
  }
  CAIRN_RETURN_IF_ERROR(RewriteDevFile(file, roll.cluster_key));
  for (const client::MemberState& state : roll.members) {
    if (state.connected && state.member.id != node) {
      (void)client::Reload(client, state.member.id);  // The node logs the reason for a failure.
    }
  }
  return Status::Ok();
}

Result<std::string> DevChangeWords(const client::ChangeOutcome& outcome) {
  if (!outcome.result.ok()) {
    return Status(outcome.result.code, outcome.result.message);
  }
  return outcome.result.value + "; " + BearsText(outcome.roll);
}

}  // namespace

DevMembers::DevMembers(std::string cluster_file, DevNodes* nodes, HeldPorts* ports,
                       std::function<void(const std::string&)> say)
    : cluster_file_(std::move(cluster_file)), nodes_(nodes), ports_(ports), say_(std::move(say)) {}

Result<std::string> DevMembers::Change(Step step, NodeId node) {
  const std::unique_lock lock(changing_, std::try_to_lock);
  if (!lock.owns_lock()) {
    return Status::Unavailable("members change one at a time: wait until the last change is done");
  }
  GlobalOptions global;
  global.config = cluster_file_;
  const Result<std::unique_ptr<client::Client>> opened =
      OpenClient({&global, nullptr, RealStreams()}, 0);
  CAIRN_RETURN_IF_ERROR(opened.status());
  client::Client& client = *opened.value();
  client::Roll roll;
  CAIRN_RETURN_IF_ERROR(CheckIsDevFile(client.cluster()));
  CAIRN_RETURN_IF_ERROR(client::AwaitRoll(client, &roll));
  if (roll.cluster_key.empty()) {
    return Status::Unavailable("the cluster has no key yet: try again in a moment");
  }
  return (this->*step)(client, roll, node);
}

Result<std::string> DevMembers::AddWith(client::Client& client, const client::Roll& roll,
                                        NodeId node) {
  if (node == 0) {
    for (node = 1; roll.Find(node) != nullptr;) {
      ++node;
    }
  }
  CAIRN_RETURN_IF_ERROR(client::CheckMemberId(node));
  if (roll.Find(node) != nullptr) {
    return Status::Usage("node " + std::to_string(node) +
                         " is a member already; add without a number takes a free id");
  }
  const Result<config::NodeAddress> place = PlaceDevNode(client.cluster(), node, ports_);
  CAIRN_RETURN_IF_ERROR(place.status());
  config::NodeAddress entry = place.value();
  std::optional<keys::KeyFile> key;
  if (client.cluster().has_keys()) {
    key = keys::NewKeyFile("node" + std::to_string(node));
    entry.key = key->link.public_key;
  }
  const auto start = [&](const client::Roll& now) {
    nodes_->End(node, SIGTERM);  // A removed node may still run.
    CAIRN_RETURN_IF_ERROR(FurnishDevNode(client.cluster(), node, key, now.table.changed));
    CAIRN_RETURN_IF_ERROR(RelistDevNode(client, now, node, entry));
    return nodes_->Start(node);
  };
  const client::MemberOrder order{.kind = client::MemberOrder::Kind::kAdd,
                                  .node = node,
                                  .address = config::MemberOf(entry).address};
  return DevChangeWords(Follow(client, order, start));
}

Result<std::string> DevMembers::RemoveWith(client::Client& client,
                                           const client::Roll& /*membership*/, NodeId node) {
  client::ChangeOutcome outcome =
      Follow(client, {.kind = client::MemberOrder::Kind::kRemove, .node = node},
             [](const client::Roll&) { return Status::Ok(); });
  if (outcome.result.ok()) {
    nodes_->End(node, SIGTERM);
    CAIRN_RETURN_IF_ERROR(RelistDevNode(client, outcome.roll, node, std::nullopt));
    outcome.result.value = "node " + std::to_string(node) + " is removed and switched off";
  }
  return DevChangeWords(outcome);
}

client::ChangeOutcome DevMembers::Follow(
    client::Client& client, const client::MemberOrder& order,
    const std::function<Status(const client::Roll&)>& recorded) const {
  const Micros until = system::MonotonicNow() + kLongestDevChange;
  Status status;
  client::ChangeOutcome outcome = client::ChangeMembers(
      client, order,
      {.progress = say_,
       .recorded = [&](const client::Roll& roll) { status = recorded(roll); },
       .goes_on = [&] { return status.ok() && system::MonotonicNow() < until; }});
  if (!status.ok()) {
    const std::string id = std::to_string(order.node);
    outcome.result = client::Failed(
        status.code(), status.message() + "; remove " + id + " takes node " + id + " out again");
  }
  return outcome;
}

}  // namespace cairn::cli
