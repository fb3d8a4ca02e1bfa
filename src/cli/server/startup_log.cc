#include "cli/server/startup_log.h"

#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include "base/system/log_context.h"
#include "config/host.h"
#include "config/listen.h"
#include "config/members_file.h"
#include "net/wire/endpoint.h"
#include "net/wire/tcp.h"
#include "node/connections.h"

namespace cairn::cli {
namespace {

/// Anyone who can edit the cluster file can grant access to the cluster.
void WarnIfClusterFileWritable(const config::Cluster& cluster) {
  struct stat info{};
  if (cluster.has_keys() && ::stat(cluster.path.c_str(), &info) == 0 &&
      (info.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    spdlog::warn(
        "other users may write {}, and could grant themselves access: run chmod go-w on it",
        cluster.path);
  }
}

/// Describes how the links are protected, for the startup log.
std::string LinksText(const config::Cluster& cluster) {
  if (cluster.has_keys()) {
    return cluster.plain_links
               ? "; links have keys, but links without keys are accepted, too, and a client "
                 "without a key may do everything (plain_links in the cluster file)"
               : "; links have keys";
  }
  return cluster.insecure
             ? "; links have no keys: anybody who reaches this node can read and change "
               "everything (insecure in the cluster file; run `cairn keys init` to secure it)"
             : "";
}

void LogListenAddresses(const config::Cluster& cluster, NodeId id, const std::string& directory,
                        bool is_dev) {
  const config::NodeAddress& node = *cluster.Find(id);
  const std::string host = config::ListenHost(cluster, id);
  const Result<std::string> resolved = net::ResolveAddress(host);
  const std::string address = resolved.ok() ? resolved.value() : host;
  const auto endpoint = [](const std::string& name, std::uint16_t port) {
    return name.find(':') == std::string::npos ? fmt::format("{}:{}", name, port)
                                               : fmt::format("[{}]:{}", name, port);
  };
  const std::string page = node.http_port == 0 ? ""
                                               : fmt::format("; the page is at {}://{}/",
                                                             node.tls.enabled() ? "https" : "http",
                                                             endpoint(node.host, node.http_port));
  if (!is_dev) {  // `cairn dev` prints one summary for all its nodes.
    const system::ScopedLogEmphasis summary(system::Emphasis::kSummary);
    spdlog::info("data in {}{}{}; --verbose shows the whole log", directory, page,
                 LinksText(cluster));
  }
  const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
  spdlog::info(
      "listens on {} for clients and {} for nodes{}{}{}{}", endpoint(address, node.client_port),
      endpoint(address, node.peer_port), address == node.host ? "" : ", as " + node.host, page,
      LinksText(cluster),
      cluster.allow_faults ? "; faults are allowed (allow_faults in the cluster file)" : "");
  spdlog::info(node::DescribeConnectionLimits(node, net::FileLimit()));
  if (node.etcd_port != 0 && config::IsUnprotected(node, host)) {
    spdlog::warn("serves etcd's API on {} without {} (insecure in the cluster file)",
                 endpoint(address, node.etcd_port),
                 node.key ? "TLS: anybody on the network can read passwords and data"
                          : "keys: anybody who reaches that port can read and change everything");
  }
  if (config::IsLoopback(address) && !config::IsLoopback(host)) {
    spdlog::warn(
        "{} is the loopback address {} on this machine, so no other machine reaches this node: "
        "correct /etc/hosts, or start it with --listen 0.0.0.0",
        host, address);
  }
}

void LogLostChain(const node::DurableState& durable, bool was_wiped) {
  if (was_wiped) {
    spdlog::info("starts empty after the wipe, and copies the chain from the other nodes");
  } else if (const std::string message = node::DescribeLostChain(durable); !message.empty()) {
    spdlog::error(message);
  }
}

}  // namespace

void LogStartup(const config::Cluster& cluster, NodeId id, const node::DurableState& durable,
                bool was_wiped, bool is_dev) {
  LogLostChain(durable, was_wiped);
  LogListenAddresses(cluster, id, durable.directory.path(), is_dev);
  WarnIfClusterFileWritable(cluster);
  if (const std::string warning = config::WildcardWarning(cluster.clients); !warning.empty()) {
    spdlog::warn(warning);
  }
}

}  // namespace cairn::cli
