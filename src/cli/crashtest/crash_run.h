#pragma once
// One run of a crash test: a new cluster, the set-up, the user's command with one injected fault, and the check.

#include <cstdint>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "cli/crashtest/crash_points.h"

namespace cairn::cli {

struct RunOptions {
  std::vector<std::string> command;
  std::string setup;  ///< A shell command; empty: none.
  std::string check;  ///< Likewise.
  std::string prefix;
  std::uint16_t etcd_port = 0;    ///< 0: a free port.
  Micros timeout = 60 * kSecond;  ///< For each of the three commands, without the fault's own wait.
  Micros settle = 3 * kSecond;
};

inline constexpr Micros kOutageTime = 6 * kSecond;  ///< etcdctl and cairn give up after 5 s.
/// Stands for the exit code of a command that has timed out.
inline constexpr int kNoExitCode = -1;
// The files in a run's folder that have the standard output and error of the three commands.
inline constexpr char kSetupOutput[] = "/setup.log";
inline constexpr char kCommandOutput[] = "/output.log";
inline constexpr char kCheckOutput[] = "/check.log";

struct CrashRun {
  Code code = Code::kOk;  ///< Any other code stops the whole test.
  std::string message;
  int setup_exit_code = 0;  ///< The run ends here unless it is 0.
  int exit_code = 0;
  int check_exit_code = 0;
  std::vector<LoggedCall> calls;
  bool is_reached = false;  ///< The fault was injected, at the call with the index `point`.
  std::uint64_t point = 0;
  std::string skipped;      ///< Why the fault did not apply, or had no effect; otherwise empty.
  bool only_cuts = false;   ///< Fault::kAfter has cut the connections, and not crashed the node.
  std::uint32_t marks = 0;  ///< The number of --begin and --end.
  bool are_marks_in_order = true;
  Micros took = 0;

  static auto Fields(auto& self) {
    return std::tie(self.code, self.message, self.setup_exit_code, self.exit_code,
                    self.check_exit_code, self.calls, self.is_reached, self.point, self.skipped,
                    self.only_cuts, self.marks, self.are_marks_in_order, self.took);
  }
};

/// Replaces `folder`, and leaves the cluster's data and all output there. Leaves no process behind.
/// Requires: CatchEnd, and no other thread, because it sets environment variables.
[[nodiscard]] CrashRun RunWithFault(const RunOptions& options, const CrashPoint& point,
                                    bool only_cuts, const std::string& folder);

/// Implements --begin and --end: returns once the running test has noted the mark, and for --end once the
/// fault is over. Does nothing outside a crash test.
[[nodiscard]] Status SendMark(bool begins);

}  // namespace cairn::cli
