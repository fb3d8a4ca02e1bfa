#include "crashtest/test_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "api/compaction.h"
#include "api/transaction_format.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "client/admin.h"
#include "client/link/cluster_pin.h"
#include "config/find_cluster_file.h"
#include "config/running_dev.h"
#include "crashtest/etcd_forwarder.h"
#include "dev/background.h"
#include "dev/dev_file.h"
#include "health/wait_conditions.h"

namespace cairn::crashtest {
namespace {

constexpr NodeId kTestNode = 1;
constexpr Micros kTestNodeTimeout = 60 * kSecond;
constexpr int kApplicationPortCount = 8;

Result<config::Cluster> WriteTestClusterFile(const std::string& path, std::uint16_t etcd_port,
                                             dev::ReservedPorts* ports) {
  if (!ports->Reserve(etcd_port)) {
    return Status::Usage(fmt::format(
        "port {} is in use; stop the process that listens there, or choose another --etcd-port",
        etcd_port));
  }
  config::Cluster file;
  file.path = path;
  file.name = "cairn";
  file.allow_faults = true;
  file.insecure = true;  // The application may switch users, and the data is disposable.
  config::NodeAddress& node = file.nodes.emplace_back(dev::DefaultNodeAddress(kTestNode));
  CAIRN_RETURN_IF_ERROR(dev::ChooseFreePorts(&node, ports));
  node.etcd_port = etcd_port != 0 ? etcd_port : node.etcd_port;
  CAIRN_RETURN_IF_ERROR(dev::RewriteDevFile(file, ""));
  return config::LoadCluster(path);
}

/// Points the command's clients to this cluster, and unsets credentials meant for another cluster.
void ExportTestCluster(const config::Cluster& cluster,
                       const std::vector<std::uint16_t>& extra_etcd_ports, bool has_fixed_port) {
  for (const char* name :
       {"CAIRN_KEY", "CAIRN_CLUSTER_KEY", "ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY",
        "ETCDCTL_USER", "ETCDCTL_PASSWORD", "ETCDCTL_DISCOVERY_SRV", "ETCDCTL_ENDPOINTS"}) {
    ::unsetenv(name);
  }
  const config::NodeAddress& node = cluster.nodes.front();
  const std::string host = "http://" + node.host + ":";
  ::setenv("CAIRN_CONFIG", cluster.path.c_str(), 1);
  ::setenv("CAIRN_HTTP_URL", (host + std::to_string(node.http_port)).c_str(), 1);
  std::string urls = host + std::to_string(node.etcd_port);
  std::string addresses = fmt::format("{}:{}", node.host, node.etcd_port);
  for (const std::uint16_t port : extra_etcd_ports) {
    urls += "," + host + std::to_string(port);
    addresses += fmt::format(",{}:{}", node.host, port);
  }
  ::setenv("CAIRN_ETCD_HOSTS", addresses.c_str(), 1);
  if (!has_fixed_port) {  // etcdctl rejects this variable together with --endpoints.
    ::setenv("ETCDCTL_ENDPOINTS", urls.c_str(), 1);
  }
}

Status ActionStatus(const client::OperationResult& result) {
  return result.ok() ? Status::Ok() : Status::Other("the cluster failed: " + result.message);
}

}  // namespace

TestCluster::~TestCluster() {
  if (client_) {
    (void)nodes_->StopAll();
    client::ClusterPin(client_->cluster(), system::StateDirectory("clusters")).RemoveAll();
  }
}

Status TestCluster::Start(const std::string& folder, std::uint16_t etcd_port, int endpoints) {
  const Result<config::Cluster> file =
      WriteTestClusterFile(folder + "/cluster.toml", etcd_port, &ports_);
  CAIRN_RETURN_IF_ERROR(file.status());
  std::vector<std::uint16_t> extra_etcd_ports;
  for (int i = 1; i < kApplicationPortCount + endpoints; ++i) {
    const Result<std::uint16_t> port = ports_.ReserveAny();
    CAIRN_RETURN_IF_ERROR(port.status());
    if (i <= kApplicationPortCount) {
      ::setenv(fmt::format("CAIRN_PORT_{}", i).c_str(), std::to_string(port.value()).c_str(), 1);
    } else {
      extra_etcd_ports.push_back(port.value());
    }
  }
  ExportTestCluster(file.value(), extra_etcd_ports, etcd_port != 0);
  CAIRN_RETURN_IF_ERROR(
      ExportEtcdForwarder(folder, extra_etcd_ports.empty() ? file->nodes.front().etcd_port : 0));
  (void)dev::OpenLogForAppend(folder + "/node.log");  // Creates the file for this user alone.
  node_log_.open(folder + "/node.log");
  nodes_.emplace(file->path,
                 std::vector{fmt::format("{}={}", config::kCrashTestNodeVariable,
                                         fmt::join(extra_etcd_ports, " "))},
                 [this](NodeId, const std::string& line) { WriteToNodeLog(line); });
  client_.emplace(file.value(), client::Options{.timeout = kTestNodeTimeout},
                  client::RealEnvironment(file.value()));
  return StartNode();
}

void TestCluster::WriteToNodeLog(const std::string& line) {
  const std::lock_guard lock(node_log_mutex_);
  node_log_ << line << std::endl;
}

Status TestCluster::StartNode() {
  CAIRN_RETURN_IF_ERROR(nodes_->Start(kTestNode));
  const auto check_alive = [this] { return CheckNodeAlive(); };
  CAIRN_RETURN_IF_ERROR(
      health::WaitForConditions(&*client_, {.has_cluster_key = true}, kTestNodeTimeout, check_alive)
          .status);
  return Poll();
}

Status TestCluster::CheckNodeAlive() {
  const std::map<NodeId, std::string> ended = nodes_->ExitedNodes();
  return ended.empty() ? Status::Ok()
                       : Status::Other("the node ended unexpectedly, after logging: " +
                                       ended.begin()->second);
}

Status TestCluster::Poll() {
  const Micros deadline = system::MonotonicNow() + kTestNodeTimeout;
  plan.set_finds_origins(log_->process_names != nullptr);
  for (;;) {
    const api::FaultCall call{.kind = api::FaultCall::Kind::kIntercept,
                              .interception = plan.SerializeAsString()};
    client_->SetTimeout(kSecond);
    const auto reply = client::Expect<api::FaultDone>(client_->Ask(kTestNode, call, true));
    client_->SetTimeout(kTestNodeTimeout);
    InterceptedCalls calls;
    if (reply.ok() && calls.ParseFromString(reply->calls)) {
      plan.set_received(plan.received() + static_cast<std::uint64_t>(calls.records_size()));
      watch_ports_ = calls.watch_ports();
      for (CallRecord& record : *calls.mutable_records()) {
        const CallRecord* const added = log_->Add(std::move(record));
        if (added != nullptr && added->number() != 0) {
          WriteToNodeLog(fmt::format("client {} {}: {}", CallKindName(added->kind()),
                                     added->number(),
                                     WithProcess(added->name(), added->process())));
        }
      }
      if (!calls.has_more()) {
        return Status::Ok();
      }
    } else if (Status alive = CheckNodeAlive(); !alive.ok()) {
      return alive;
    } else if (system::MonotonicNow() >= deadline) {
      return Status::Other("the node does not answer: " + reply.status().message());
    }
  }
}

Status TestCluster::CrashAndRestart(DiskAction action) {
  nodes_->StopIfRunning(kTestNode, SIGKILL);
  const config::Cluster file = client_->cluster();
  const std::string data = config::DefaultDataDirectory(file, kTestNode);
  std::error_code error;
  if (action == DiskAction::kCopy) {
    std::filesystem::copy(data, data + ".copy", std::filesystem::copy_options::recursive, error);
  } else if (action == DiskAction::kRestore) {
    std::filesystem::remove_all(data, error);
    std::filesystem::rename(data + ".copy", data, error);
    // The store no longer has this client's session.
    client_.emplace(file, client::Options{.timeout = kTestNodeTimeout},
                    client::RealEnvironment(file));
  }
  if (error) {
    return Status::Other("can't copy " + data + ": " + error.message());
  }
  const std::string prefix = plan.prefix();
  plan.Clear();
  plan.set_prefix(prefix);
  log_->OnNodeRestart();
  return StartNode();
}

Status TestCluster::DisconnectClients() {
  const api::FaultCall cut{.kind = api::FaultCall::Kind::kCutClients};
  return client::SendAdminCall(*client_, kTestNode, cut).status();
}

Result<std::vector<api::LeaseState>> TestCluster::ListLeases() {
  const client::OperationResult listed = client_->AskLease({});
  if (!listed.ok()) {
    return ActionStatus(listed);
  }
  return api::DecodeLeases(listed.value);
}

Status TestCluster::Revoke(api::LeaseId lease) {
  const client::OperationResult revoked =
      client_->Do({Op::kRevoke, {}, api::EncodeRevoke({lease})});
  return revoked.code == Code::kNoLease ? Status::Ok() : ActionStatus(revoked);
}

Status TestCluster::Compact(bool has_etcd_watch) {
  // An etcd watch can still resume at the compacted revision, so the store must advance by two. No
  // read sees the temporary key. Native watches would, because they survive a compaction.
  const std::string key = "cairn-crashtest";
  const std::string advance =
      api::EncodeTransaction({.then = {api::TxnPut{.key = key}, api::TxnDelete{.keys = {key}}}});
  client::OperationResult result = client_->ReadRevision(key);
  for (int i = 0; i < 2 && has_etcd_watch && result.ok(); ++i) {
    result = client_->Do({Op::kTxn, {}, advance});
  }
  const Revision revision = result.revision;
  result = result.ok() ? client_->Do({Op::kCompact, {}, api::EncodeCompaction(revision)}) : result;
  log_->AddNote(fmt::format("the test {}compacts the history to revision {}",
                            has_etcd_watch ? "adds two revisions, and " : "", revision));
  // The command itself may have compacted further.
  return result.code == Code::kCompacted ? Status::Ok() : ActionStatus(result);
}

Status TestCluster::ApplyLate(const CallRecord& call) {
  const Write& write = call.dropped();
  const client::OperationResult result =
      client_->Do({static_cast<Op>(write.op()), write.key(), write.value()});
  log_->AddNote(fmt::format(
      "write {} arrives late: {}", call.number(),
      result.ok() ? fmt::format("applied at revision {}", result.revision) : result.message));
  const bool is_decided = result.code != Code::kUnavailable && result.code != Code::kUnknownOutcome;
  return is_decided ? Status::Ok() : ActionStatus(result);
}

}  // namespace cairn::crashtest
