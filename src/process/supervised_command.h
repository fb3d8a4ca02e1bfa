#pragma once
// Runs a command that must not outlive a deadline. A supervisor process starts it and enforces the
// deadline, even if this process is killed or stopped. The supervisor adopts orphans
// (PR_SET_CHILD_SUBREAPER), so it finds all descendants, whatever their process group or session.

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::process {

class SupervisedCommand {
 public:
  /// The exit code of a command that can't be run, as in shells.
  static constexpr int kCannotRun = 127;

  /// Starts the command. At `deadline` (monotonic clock), or when this process dies, the command
  /// and its descendants get SIGTERM, and SIGKILL `grace` later. With an `output` descriptor, the
  /// command runs unattended: it writes there, reads /dev/null, has its own process group, and
  /// can't leave a daemon behind. Returns kOther if no process can be started or /proc is missing.
  /// Requires: CatchInterrupts has been called.
  static Result<SupervisedCommand> Start(const std::vector<std::string>& command, Micros deadline,
                                         Micros grace, int output = -1);

  /// Returns false if the system has no subreapers, as under qemu-user. A descendant whose parent
  /// has exited then escapes supervision.
  [[nodiscard]] bool adopts_orphans() const { return adopts_orphans_; }
  [[nodiscard]] pid_t supervisor() const { return supervisor_; }
  /// Moves the deadline. Has no effect once the command is overdue.
  void SetDeadline(Micros deadline) const;
  /// Kills the command and its descendants. Stops them first, so that none sees another die.
  void Kill() const;
  /// Returns true if the deadline passed before the command exited.
  [[nodiscard]] bool overdue() const;
  /// Returns the last interrupt signal that was forwarded to the command, or 0.
  [[nodiscard]] int interrupt_signal() const;
  /// Returns the exit code once the command has exited; after a deadline or a signal, its
  /// descendants must have exited too. The code is returned only once, and is meaningless if the
  /// command is overdue. Call this often, because it also forwards interrupts to the command.
  [[nodiscard]] std::optional<int> TakeExitCode() const;
  /// Waits up to 20 ms for the command to exit or a signal to arrive. Leaves SIGCHLD blocked.
  void Await() const;

 private:
  struct Shared;
  [[nodiscard]] int Supervise(pid_t parent, pid_t command) const;

  std::shared_ptr<Shared> shared_;  // Memory shared with the supervisor.
  pid_t supervisor_ = 0;
  Micros grace_ = 0;
  bool is_unattended_ = false;
  bool adopts_orphans_ = false;
};

}  // namespace cairn::process
