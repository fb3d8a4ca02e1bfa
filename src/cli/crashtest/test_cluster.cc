#include "cli/crashtest/test_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "api/compaction.h"
#include "api/transaction_format.h"
#include "base/system/clock.h"
#include "cli/admin/wait_conditions.h"
#include "cli/dev/dev_file.h"
#include "cli/server/server.h"
#include "client/admin.h"
#include "client/link/acquaintance.h"

namespace cairn::cli {
namespace {

constexpr NodeId kTestNode = 1;
constexpr Micros kTestNodeTimeout = 60 * kSecond;

Result<config::Cluster> WriteTestClusterFile(const std::string& path, std::uint16_t etcd_port,
                                             HeldPorts* ports) {
  if (!ports->Hold(etcd_port)) {
    return Status::Usage(fmt::format(
        "port {} is in use; stop the process that listens there, or choose another --etcd-port",
        etcd_port));
  }
  config::Cluster file;
  file.path = path;
  file.name = "cairn";
  file.allow_faults = true;
  file.insecure = true;  // The application may change its user, and the data is thrown away.
  config::NodeAddress& node = file.nodes.emplace_back(PlannedNode(kTestNode));
  const Status chosen = ChooseFreePorts(&node, ports);
  node.etcd_port = etcd_port != 0 ? etcd_port : node.etcd_port;
  const Status written = chosen.ok() ? RewriteDevFile(file, "") : chosen;
  return written.ok() ? config::LoadCluster(path) : written;
}

/// Directs the command's clients to this cluster, and removes credentials that are meant for another.
void ExportTestCluster(const config::Cluster& cluster, bool has_fixed_port) {
  for (const char* name :
       {"CAIRN_KEY", "CAIRN_CLUSTER_KEY", "ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY",
        "ETCDCTL_USER", "ETCDCTL_PASSWORD", "ETCDCTL_DISCOVERY_SRV", "ETCDCTL_ENDPOINTS"}) {
    ::unsetenv(name);
  }
  const config::NodeAddress& node = cluster.nodes.front();
  const std::string host = "http://" + node.host + ":";
  ::setenv("CAIRN_CONFIG", cluster.path.c_str(), 1);
  ::setenv("CAIRN_HTTP_URL", (host + std::to_string(node.http_port)).c_str(), 1);
  // etcdctl refuses this variable beside --endpoints.
  if (!has_fixed_port) {
    ::setenv("ETCDCTL_ENDPOINTS", (host + std::to_string(node.etcd_port)).c_str(), 1);
  }
}

Status StatusOfAction(const client::OperationResult& result) {
  return result.ok() ? Status::Ok() : Status::Other("the cluster failed: " + result.message);
}

}  // namespace

TestCluster::~TestCluster() {
  if (client_) {
    nodes_->Stop();
    client::Acquaintance(client_->cluster(), system::StateDirectory("clusters")).Forget();
  }
}

Status TestCluster::Start(const std::string& folder, std::uint16_t etcd_port) {
  const Result<config::Cluster> file =
      WriteTestClusterFile(folder + "/cluster.toml", etcd_port, &ports_);
  if (!file.ok()) {
    return file.status();
  }
  ExportTestCluster(file.value(), etcd_port != 0);
  node_log_.open(folder + "/node.log");
  nodes_.emplace(file->path, std::vector{kCrashTestNode + std::string("=1")},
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
  const Status started = nodes_->Start(kTestNode);
  const auto node_runs = [this] { return CheckNodeRuns(); };
  const Status ready = started.ok()
                           ? Await(&*client_, {.signs = true}, kTestNodeTimeout, node_runs).status
                           : started;
  if (ready.code() == Code::kFull) {
    return Status::Other(ready.message() +
                         " in $TMPDIR; free some, or name another directory there");
  }
  return ready.ok() ? Poll() : ready;
}

Status TestCluster::CheckNodeRuns() {
  const std::map<NodeId, std::string> ended = nodes_->Ended();
  return ended.empty() ? Status::Ok()
                       : Status::Other("the node ended unexpectedly, after logging: " +
                                       ended.begin()->second);
}

Status TestCluster::Poll() {
  const Micros deadline = system::MonotonicNow() + kTestNodeTimeout;
  for (;;) {
    const api::FaultCall call{.kind = api::FaultCall::Kind::kIntercept,
                              .interception = api::EncodeFields(plan)};
    client_->SetTimeout(kSecond);
    const auto reply = client::Expect<api::FaultDone>(client_->Ask(kTestNode, call, true));
    client_->SetTimeout(kTestNodeTimeout);
    api::InterceptedCalls calls;
    if (reply.ok() && api::DecodeFields(reply->calls, &calls)) {
      plan.received += calls.records.size();
      has_watch_ = calls.has_watch;
      for (api::CallRecord& record : calls.records) {
        Log(std::move(record));
      }
      if (!calls.has_more) {
        return Status::Ok();
      }
    } else if (Status runs = CheckNodeRuns(); !runs.ok()) {
      return runs;
    } else if (system::MonotonicNow() >= deadline) {
      return Status::Other("the node does not answer: " + reply.status().message());
    }
  }
}

void TestCluster::Log(api::CallRecord record) {
  if (record.id <= last_id_) {
    if (const auto open = open_calls_.extract(record.id)) {
      calls_[open.mapped()].outcome = std::move(record.outcome);
      calls_[open.mapped()].has_failed = record.has_failed;
    }
    return;
  }
  last_id_ = record.id;
  // A restarted node does not recognize the retransmission of a write.
  if (!is_logging_ || (record.request != 0 && !requests_.insert(record.request).second)) {
    return;
  }
  const std::uint32_t number = ++counts_.at(static_cast<std::size_t>(record.kind));
  if (record.kind == api::CallKind::kWrite) {
    WriteToNodeLog(fmt::format("client write {}: {}", number, record.name));
  }
  if (record.outcome.empty()) {
    open_calls_[record.id] = calls_.size();
  }
  breakpoint_ = record.is_breakpoint ? calls_.size() : breakpoint_;
  calls_.push_back({std::move(record), number, is_marked});
}

void TestCluster::ResetLog(bool is_logging) {
  is_logging_ = is_logging;
  calls_.clear();
  open_calls_.clear();
}

void TestCluster::AddNote(std::string text) { calls_.push_back({{.outcome = std::move(text)}}); }

Status TestCluster::Crash() {
  nodes_->End(kTestNode, SIGKILL);
  plan = {.prefix = plan.prefix};
  last_id_ = 0;
  open_calls_.clear();
  return StartNode();
}

Status TestCluster::CutClients() {
  const api::FaultCall cut{.kind = api::FaultCall::Kind::kCutClients};
  return client::Command(*client_, kTestNode, cut).status();
}

Result<std::vector<api::LeaseState>> TestCluster::Leases() {
  const client::OperationResult listed = client_->AskLease({});
  if (!listed.ok()) {
    return StatusOfAction(listed);
  }
  return api::DecodeLeases(listed.value);
}

Status TestCluster::Revoke(api::LeaseId lease) {
  const client::OperationResult revoked =
      client_->Do({Op::kRevoke, {}, api::EncodeRevoke({lease})});
  return revoked.code == Code::kNoLease ? Status::Ok() : StatusOfAction(revoked);
}

Status TestCluster::Compact() {
  // A watch of etcd's API can still resume at the compacted revision, so the store must advance by two. No read
  // sees the key. Native watches would see it, because they survive a compaction.
  const bool has_etcd_watch = std::ranges::any_of(calls_, [](const LoggedCall& call) {
    return call.kind == api::CallKind::kWatch && !call.is_native;
  });
  const std::string key = "cairn-crashtest";
  const std::string advance =
      api::EncodeTransaction({.then = {api::TxnPut{.key = key}, api::TxnDelete{.keys = {key}}}});
  client::OperationResult result = client_->ReadRevision(key);
  for (int i = 0; i < 2 && has_etcd_watch && result.ok(); ++i) {
    result = client_->Do({Op::kTxn, {}, advance});
  }
  const Revision revision = result.revision;
  result = result.ok() ? client_->Do({Op::kCompact, {}, api::EncodeCompaction(revision)}) : result;
  AddNote(fmt::format("the test {}compacts the history to revision {}",
                      has_etcd_watch ? "adds two revisions, and " : "", revision));
  // The command itself may have compacted further.
  return result.code == Code::kCompacted ? Status::Ok() : StatusOfAction(result);
}

}  // namespace cairn::cli
