#include "cli/crashtest/crash_run.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <utility>

#include "base/system/clock.h"
#include "cli/admin/wait_conditions.h"
#include "cli/dev/background.h"
#include "cli/dev/dev_file.h"
#include "cli/dev/dev_nodes.h"
#include "cli/locks/end_signal.h"
#include "cli/locks/supervised_command.h"
#include "client/admin.h"
#include "client/link/acquaintance.h"
#include "node/faults/write_countdown.h"

namespace cairn::cli {
namespace {

constexpr NodeId kTestNode = 1;
constexpr Micros kTestNodeTimeout = 60 * kSecond;
constexpr useconds_t kRunPollInterval = 5'000;

Result<config::Cluster> WriteTestClusterFile(const std::string& path, HeldPorts* ports) {
  config::Cluster file;
  file.path = path;
  file.name = "cairn";
  file.allow_faults = true;
  const Status chosen = ChooseFreePorts(&file.nodes.emplace_back(PlannedNode(kTestNode)), ports);
  const Status written = chosen.ok() ? RewriteDevFile(file, "") : chosen;
  return written.ok() ? config::LoadCluster(path) : written;
}

/// Directs the command's clients to this cluster, and removes credentials that are meant for another.
void ExportTestCluster(const config::Cluster& cluster) {
  const config::NodeAddress& node = cluster.nodes.front();
  const std::string host = "http://" + node.host + ":";
  ::setenv("CAIRN_CONFIG", cluster.path.c_str(), 1);
  ::setenv("CAIRN_HTTP_URL", (host + std::to_string(node.http_port)).c_str(), 1);
  ::setenv("ETCDCTL_ENDPOINTS", (host + std::to_string(node.etcd_port)).c_str(), 1);
  for (const char* name :
       {"CAIRN_KEY", "CAIRN_CLUSTER_KEY", "ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY",
        "ETCDCTL_USER", "ETCDCTL_PASSWORD", "ETCDCTL_DISCOVERY_SRV"}) {
    ::unsetenv(name);
  }
}

void NoteLoggedWrite(const std::string& line, CrashRun* run) {
  constexpr std::string_view kPrefix = node::WriteCountdown::kLinePrefix;
  if (const std::size_t at = line.find(kPrefix); at != std::string::npos) {
    std::from_chars(line.data() + at + kPrefix.size(), line.data() + line.size(), run->writes);
    run->last_write = line.substr(line.find(": ", at) + 2);
  }
}

Status CheckTestNodeRuns(DevNodes* nodes) {
  const std::map<NodeId, std::string> ended = nodes->Ended();
  return ended.empty() ? Status::Ok()
                       : Status::Other("the node ended unexpectedly, after logging: " +
                                       ended.begin()->second);
}

Status StartAndArm(const config::Cluster& cluster, DevNodes* nodes, CrashPoint point) {
  using Kind = api::FaultCall::Kind;
  if (Status started = nodes->Start(kTestNode); !started.ok()) {
    return started;
  }
  client::Client client(cluster, {.timeout = kTestNodeTimeout}, client::RealEnvironment(cluster));
  const Status ready = Await(&client, {.signs = true}, kTestNodeTimeout, [nodes] {
                         return CheckTestNodeRuns(nodes);
                       }).status;
  const api::FaultCall crash{
      .kind = point.is_after ? Kind::kCrashAfterCommit : Kind::kCrashBeforeCommit,
      .write = point.write};
  return ready.ok() ? client::Command(client, kTestNode, crash).status() : ready;
}

/// Waits for the command's end, and restarts the node once it has crashed at `point`.
Status AttendCrashRun(const SupervisedCommand& command, DevNodes* nodes, CrashPoint point,
                      CrashRun* run) {
  Status status;
  bool has_restarted = false;
  while (!(run->exit_code = command.TakeExitCode())) {
    status = CheckTestNodeRuns(nodes);
    // The thread that reads the log sets `writes`, and has finished if the node has ended.
    if (!status.ok() && run->writes == point.write && !std::exchange(has_restarted, true)) {
      status = nodes->Start(kTestNode);
    }
    if (!status.ok() || command.interruption() != 0) {
      command.SetDeadline(system::MonotonicNow());
    }
    ::usleep(kRunPollInterval);
  }
  run->interruption = command.interruption();
  if (command.overdue()) {
    run->exit_code.reset();
  }
  return status;
}

}  // namespace

Result<CrashRun> RunWithCrash(const std::vector<std::string>& command, CrashPoint point,
                              Micros timeout, const std::string& folder) {
  const storage::FileDescriptor output = ::mkdir(folder.c_str(), 0700) == 0
                                             ? OpenDevLog(folder + kCrashRunOutput)
                                             : storage::FileDescriptor();
  if (!output.valid()) {
    return storage::SystemError("create", folder + kCrashRunOutput, errno);
  }
  HeldPorts ports;
  const Result<config::Cluster> cluster = WriteTestClusterFile(folder + "/cluster.toml", &ports);
  if (!cluster.ok()) {
    return cluster.status();
  }
  ExportTestCluster(cluster.value());
  CrashRun run;
  std::ofstream log(folder + "/node.log");
  DevNodes nodes(cluster->path, 0, "", [&](NodeId, const std::string& line) {
    log << line << std::endl;
    NoteLoggedWrite(line, &run);
  });
  Status status = StartAndArm(cluster.value(), &nodes, point);
  run.interruption = TakeEnd();
  if (status.ok() && run.interruption == 0) {
    const auto child =
        SupervisedCommand::Start(command, system::MonotonicNow() + timeout, kSecond, output.get());
    status = child.ok() ? AttendCrashRun(child.value(), &nodes, point, &run) : child.status();
  }
  nodes.Stop();
  client::Acquaintance(cluster.value(), system::StateDirectory("clusters")).Forget();
  return status.ok() || run.interruption != 0 ? Result<CrashRun>(run) : status;
}

}  // namespace cairn::cli
