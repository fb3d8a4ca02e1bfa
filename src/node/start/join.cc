#include "node/start/join.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "base/common/printable.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "node/node_options.h"
#include "node/ports/native/native_port.h"

namespace cairn::start {
namespace {

constexpr int kStartupPortWaitMs = 20;
constexpr int kMaxRejectionsPerTurn = 1024;

constexpr auto kJoinRetryInterval = std::chrono::milliseconds(100);
/// A client sticks to the first cluster that it finds, which may be the wrong one.
constexpr Micros kJoinClientLifetime = 10 * kSecond;
constexpr Micros kNewReasonLogInterval = kSecond;
constexpr Micros kSameReasonLogInterval = 30 * kSecond;

std::string NewClusterHint(const config::Cluster& cluster) {
  return "Only if you want a new, empty cluster instead, remove `key` from [cluster] in " +
         cluster.path;
}

/// Explains why the cluster can't be joined through `node`.
std::string DescribeObstacle(const client::NodeReport& node) {
  const std::string node_name = "node " + std::to_string(node.node);
  if (!node.report) {
    return node_name + ": " + node.reason;
  }
  return node.report->cluster_key.empty() || !node.report->formed
             ? node_name + " knows no cluster key yet"
             : node_name + " belongs to another cluster, whose key is " +
                   Printable(node.report->cluster_key, 80);
}

Status ClusterKeyNotFoundError(const std::vector<client::NodeReport>& reports,
                               const config::Cluster& cluster, NodeId self) {
  std::string obstacles;
  bool is_denied = false;
  bool has_other_key = false;
  for (const client::NodeReport& node : reports) {
    if (node.node != self) {
      obstacles += (obstacles.empty() ? "" : "; ") + DescribeObstacle(node);
      is_denied = is_denied || node.refused == Code::kDenied;
      has_other_key = has_other_key || (node.report && !node.report->cluster_key.empty());
    }
  }
  if (is_denied) {
    return Status::Denied(fmt::format(
        "the nodes do not admit this one. If it is new, run `cairn member add {0}` with this file; "
        "if it was added with another key, `cairn member update {0}`; if it replaces a lost "
        "machine, `cairn member replace {0}` ({1})",
        self, obstacles));
  }
  return Status::Unavailable(fmt::format(
      "no node shows the cluster key of its file ({}). {}; this node notices a change of the file. "
      "{}",
      obstacles,
      has_other_key ? "If that is your cluster, write its key into the file as `key`, and "
                      "otherwise correct the addresses"
                    : "Start the other nodes, or correct their addresses",
      NewClusterHint(cluster)));
}

/// Fetches a single block, because a pruned node keeps blocks 0 and 1 outside its chain.
Result<BlockPtr> FetchBlock(client::Client* client, NodeId node, Slot slot) {
  // Avoids client::Expect, with which g++ 14 warns here of an uninitialized value.
  const Result<api::ReplyBody> reply = client->Ask(node, api::ChainCall{slot, slot}, true);
  std::string detail;
  if (!reply.ok()) {
    detail = ": " + reply.status().message();
  } else if (const auto* answer = std::get_if<api::Answer>(&reply.value())) {
    detail = ": " + client::RefusalStatus(*answer).message();
  } else if (const auto* part = std::get_if<api::ChainPart>(&reply.value());
             part != nullptr && !part->blocks.empty() && part->blocks.front()->slot() == slot) {
    return part->blocks.front();
  }
  return Status::Unavailable(fmt::format("node {} does not send block {}{}", node, slot, detail));
}

Result<ClusterInfo> FetchClusterInfoFrom(client::Client* client, const client::NodeReport& node) {
  const Result<BlockPtr> genesis = FetchBlock(client, node.node, 0);
  const Result<BlockPtr> first = genesis.ok() ? FetchBlock(client, node.node, 1) : genesis;
  CAIRN_RETURN_IF_ERROR(first.status());
  const Result<chain::GenesisParameters> parameters = chain::ReadGenesis(*genesis.value());
  if (!parameters.ok() || first.value()->header.parent != genesis.value()->hash ||
      first.value()->hash != *node.report->formed) {
    return Status::Integrity(fmt::format(
        "the blocks 0 and 1 of node {} are not those of its cluster: verify that node", node.node));
  }
  // Every later start must be able to rebuild the block from its hash and the cluster's name.
  chain::GenesisParameters expected = config::ParametersOf(client->cluster());
  expected.nodes = parameters->nodes;
  if (parameters.value() != expected) {
    return Status::Usage(fmt::format(
        "node {} belongs to the cluster {}: write that name into {}, and run the same program",
        node.node, text::Quote(parameters->name), client->cluster().path));
  }
  return ClusterInfo{genesis.value(), first.value()->hash, node.node, node.report->replica.decided,
                     node.report->cluster_key};
}

Status CheckIsMember(const api::StatusReport& report, const Block& genesis, NodeId self) {
  const Members& table = report.members.table;
  const bool is_member = table.changed_slot != 0
                             ? table.Find(self) != nullptr
                             : std::ranges::count(chain::ReadGenesis(genesis)->nodes, self) != 0;
  return is_member
             ? Status::Ok()
             : Status::NotFound(fmt::format(
                   "the cluster has no node {0}: run `cairn member add {0}` with this file", self));
}

}  // namespace

Result<std::unique_ptr<StartupPort>> StartupPort::Open(const config::Cluster& cluster, NodeId self,
                                                       std::string reason) {
  storage::Identity identity;
  identity.cluster_name = cluster.name;
  identity.cluster = chain::MakeGenesis(config::ParametersOf(cluster))->hash;
  identity.node = self;
  auto opened = ports::NativePort::Open(node::MakeNativePortOptions(cluster, identity));
  CAIRN_RETURN_IF_ERROR(opened.status());
  opened.value()->SetCallers(node::MakeStartupCallers(cluster));
  return std::unique_ptr<StartupPort>(
      new StartupPort(std::move(opened).value(), std::move(reason)));
}

StartupPort::StartupPort(std::unique_ptr<ports::ClientPort> port, std::string reason)
    : port_(std::move(port)), reason_(std::move(reason)), thread_([this] { Serve(); }) {}

StartupPort::~StartupPort() {
  is_closing_ = true;
  thread_.join();
}

void StartupPort::Serve() {
  const std::array<net::Port*, 1> ports = {port_.get()};
  while (!is_closing_) {
    net::WaitFor(ports, kStartupPortWaitMs, {});
    for (int i = 0; i < kMaxRejectionsPerTurn; ++i) {
      const std::optional<engine::InboundCall> call = port_->Next();
      if (!call) {
        break;
      }
      port_->Reply(call->address, api::Answer{Code::kUnavailable, reason_, 0, {}, 0});
    }
  }
}

Result<ClusterInfo> FetchClusterInfo(client::Client* client, NodeId self) {
  const config::Cluster& cluster = client->cluster();
  const std::vector<client::NodeReport> reports = client->StatusOfAll(/*with_others=*/true);
  std::vector<const client::NodeReport*> with_key;
  for (const client::NodeReport& node : reports) {
    if (node.report && node.report->formed && node.report->cluster_key == cluster.cluster_key) {
      with_key.push_back(&node);
    }
  }
  if (with_key.empty()) {
    return ClusterKeyNotFoundError(reports, cluster, self);
  }
  std::ranges::stable_sort(with_key, std::ranges::greater(), [](const client::NodeReport* node) {
    return node->report->replica.applied;
  });
  Status failure;
  for (const client::NodeReport* const node : with_key) {
    Result<ClusterInfo> cluster_info = FetchClusterInfoFrom(client, *node);
    if (cluster_info.ok()) {
      const Status member = CheckIsMember(*with_key.front()->report, *cluster_info->genesis, self);
      return member.ok() ? std::move(cluster_info) : Result<ClusterInfo>(member);
    }
    failure = cluster_info.status();
  }
  return failure;
}

Result<ClusterInfo> AwaitClusterInfo(const config::Cluster& cluster, NodeId self,
                                     const std::function<void(const std::string&)>& warn,
                                     const std::function<void()>& on_retry) {
  config::Cluster others = cluster;
  std::erase_if(others.nodes, [self](const config::NodeAddress& node) { return node.id == self; });
  if (others.nodes.empty()) {
    return Status::Usage(fmt::format(
        "node {} has no chain, and its file has a cluster key, so it must join that cluster; but "
        "the file names no other node. Add one (`cairn member list --toml` prints all), or restore "
        "a backup. {}",
        self, NewClusterHint(cluster)));
  }
  const Result<std::unique_ptr<StartupPort>> port = StartupPort::Open(
      cluster, self,
      fmt::format("node {} has no chain and is waiting to join its cluster; its log says why",
                  self));
  CAIRN_RETURN_IF_ERROR(port.status());
  std::string logged_reason;
  Micros logged_at = 0;
  for (;;) {
    client::Client join_client(others, {.timeout = 2 * kSecond}, client::RealEnvironment(others));
    for (const Micros began = system::MonotonicNow();
         system::MonotonicNow() - began < kJoinClientLifetime;) {
      Result<ClusterInfo> cluster_info = FetchClusterInfo(&join_client, self);
      if (cluster_info.ok()) {
        return cluster_info;
      }
      const std::string& reason = cluster_info.status().message();
      const Micros now = system::MonotonicNow();
      if (logged_reason.empty() ||
          now - logged_at >=
              (reason == logged_reason ? kSameReasonLogInterval : kNewReasonLogInterval)) {
        warn("waiting to join: " + reason);
        logged_reason = reason;
        logged_at = now;
      }
      std::this_thread::sleep_for(kJoinRetryInterval);
      if (on_retry) {
        on_retry();
      }
    }
  }
}

}  // namespace cairn::start
