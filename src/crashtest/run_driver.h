#pragma once
// Defines the options of one run of a crash test, and drives its cluster and application. After the
// first error or an interrupt, the driver aborts the application and skips all further steps.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"
#include "crashtest/application.h"
#include "crashtest/test_cluster.h"

namespace cairn::crashtest {

/// Longer than the 5 s after which etcdctl and cairn give up.
inline constexpr Micros kDefaultOutageDuration = 6 * kSecond;

struct RunOptions {
  std::vector<std::string> command;
  std::vector<std::string> services;  ///< Shell commands.
  std::string setup;                  ///< A shell command, or empty.
  std::string check;                  ///< A shell command, or empty.
  std::string prefix;
  std::uint16_t etcd_port = 0;  ///< 0 means a free port.
  int endpoints = 1;
  bool is_supervised = false;  ///< In production, a supervisor restarts the services.
  /// For the set-up, the command and the check each. A fault's wait does not count.
  Micros timeout = 60 * kSecond;
  Micros settle = 3 * kSecond;  ///< The time that clients get to react to a fault.
  std::optional<Micros> outage;

  /// By default, a stall lasts until a client has given up at each endpoint in turn.
  [[nodiscard]] Micros StallDuration() const {
    return outage.value_or(kDefaultOutageDuration * static_cast<Micros>(endpoints));
  }
};

/// How long a service may take to exit in a run without a fault; Kubernetes' default for a pod.
inline constexpr Micros kServiceStopTimeout = 30 * kSecond;
/// Lets an application that changes its user reach $CAIRN_CONFIG, which has no secrets. All other
/// files in such a folder must be private, also $CAIRN_RUN_DIR until the set-up gives it away.
inline constexpr mode_t kSearchableMode = 0711;

class RunDriver {
 public:
  using Condition = std::function<bool()>;

  /// Recreates `folder`, and starts the cluster.
  RunDriver(const RunOptions& options, const std::string& folder);
  /// Closes the folder to other users, before the reports are written there.
  ~RunDriver();

  /// Runs `step` unless the run has already failed, and records its status.
  void Try(const std::function<Status()>& step) { status_ = status_.ok() ? step() : status_; }
  /// Sends `cluster.plan` (which calls to intercept) to the node, and logs the reported calls.
  void Poll();
  [[nodiscard]] std::vector<api::LeaseState> ListLeases();
  void StartCommand();
  /// Logs and reports that the test helps or spares the application in a way that reality would not.
  void Intervene(const std::string& act);
  /// Ends leases early. `reason` completes "the test revokes a lease of 60 s".
  void Revoke(const std::vector<api::LeaseState>& leases, const std::string& reason);

  /// Polls until `is_done`. The command's timeout keeps running.
  void PollUntil(const Condition& is_done);
  /// Polls for `time`, or until `is_done`, with the command's timeout suspended.
  void Wait(Micros time, const Condition& is_done);
  /// Like Wait, but without services it also returns once HasCommandEnded is true.
  void WaitForApplication(Micros time, const Condition& is_done = nullptr);
  /// Returns true if the command has exited, or is blocked in `cairn crashtest --end`.
  [[nodiscard]] bool HasCommandEnded() const { return !application.is_running() || has_end_mark_; }
  /// Runs the set-up or the check, and returns its exit code, or 0 if `command` is empty.
  [[nodiscard]] int RunShell(const std::string& command, const char* output, Micros deadline);
  [[nodiscard]] const Status& status() const { return status_; }

  const RunOptions& options;
  CrashRun run;
  CallLog log;
  TestCluster cluster;
  Application application;
  /// The leases of a killed application that outlast the fault.
  std::vector<api::LeaseState> orphaned_leases;
  int restart_index = 0;          ///< The index of the first call after that kill.
  bool is_injecting = false;      ///< While true, --end blocks.
  bool may_service_exit = false;  ///< If false, the exit of a service fails the whole test.

 private:
  void Tick();
  void HandleMark(bool is_begin);

  const std::string folder_;
  bool has_end_mark_ = false;
  Status status_;
};

/// Implements --begin and --end. Blocks until the running test has recorded the mark, and for --end
/// until the fault is over. Does nothing outside a crash test.
[[nodiscard]] Status SendMark(bool is_begin);

}  // namespace cairn::crashtest
