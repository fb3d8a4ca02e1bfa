#pragma once
// Drives the cluster and the application of one run of a crash test side by side, and waits for conditions.
// After the first failure, or an interruption, all further steps do nothing.

#include <functional>
#include <string>
#include <vector>

#include "cli/crashtest/application.h"
#include "cli/crashtest/run_options.h"
#include "cli/crashtest/test_cluster.h"

namespace cairn::cli {

class RunDriver {
 public:
  using Condition = std::function<bool()>;

  /// Replaces `folder`, and starts the cluster.
  RunDriver(const RunOptions& options, const std::string& folder);

  /// Runs the step unless the run has failed, and keeps its failure.
  void Try(const std::function<Status()>& step) { status_ = status_.ok() ? step() : status_; }
  /// Sends the plan to the node, and logs its calls.
  void Poll();
  [[nodiscard]] std::vector<api::LeaseState> Leases();
  void StartCommand();

  /// Polls until `is_done`. The command's timeout keeps running.
  void PollUntil(const Condition& is_done);
  /// Polls for `time`, or until `is_done`. That time does not count toward the command's timeout.
  void Wait(Micros time, const Condition& is_done);
  /// Like Wait, but without a service it also returns once the command has ended or reached --end.
  void WaitForApplication(Micros time, const Condition& is_done = nullptr);
  /// Returns true if the command has ended, or waits in --end.
  [[nodiscard]] bool HasCommandEnded() const { return !application.is_running() || has_end_; }
  /// Runs the set-up or the check, and returns its exit code.
  [[nodiscard]] int RunShell(const std::string& command, const char* output, Micros deadline);
  [[nodiscard]] const Status& status() const { return status_; }

  const RunOptions& options;
  CrashRun run;
  CallLog log;
  TestCluster cluster;
  Application application;
  bool is_injecting = false;      ///< An --end waits meanwhile.
  bool may_service_exit = false;  ///< Otherwise its exit fails the whole test.

 private:
  void Tick();
  void TakeMark(bool begins);

  const std::string folder_;
  bool has_end_ = false;
  Status status_;
};

/// Implements --begin and --end: returns once the running test has noted the mark, and for --end once the
/// fault is over. Does nothing outside a crash test.
[[nodiscard]] Status SendMark(bool begins);

}  // namespace cairn::cli
