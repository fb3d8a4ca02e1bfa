#pragma once
// A command that must not outlive a deadline. A supervisor process starts it and keeps the deadline, also
// when this process is killed or stopped. The supervisor adopts orphans (PR_SET_CHILD_SUBREAPER), so it
// finds all processes that the command has started, whatever their group or session.

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::cli {

class SupervisedCommand {
 public:
  /// The exit code of a command that can't be run, as shells have it.
  static constexpr int kCantRun = 127;

  /// At `deadline` (base/system/clock.h), or when this process dies, the command and its descendants get
  /// SIGTERM, and `grace` later SIGKILL. Other if no process can be started, or /proc is missing.
  /// With an `output` descriptor the command runs unattended: it writes there, reads /dev/null, has a process
  /// group of its own, and leaves no daemon behind.
  /// Requires: CatchEnd.
  static Result<SupervisedCommand> Start(const std::vector<std::string>& command, Micros deadline,
                                         Micros grace, int output = -1);

  /// False if the system has no subreapers, as under qemu-user. A descendant whose parent has exited
  /// then escapes supervision.
  [[nodiscard]] bool adopts_orphans() const { return adopts_orphans_; }
  /// No effect once the command is overdue.
  void SetDeadline(Micros deadline) const;
  /// Sends SIGKILL to the command and its descendants, so that none of them sees another one die.
  void Kill() const;
  /// Whether the deadline has come before the end of the command.
  [[nodiscard]] bool overdue() const;
  /// The last signal of CatchEnd that was passed on to the command; 0: none.
  [[nodiscard]] int interruption() const;
  /// The exit code, once: when the command has ended and, if it is overdue or got a signal, all its
  /// descendants, too. The code of an overdue command means nothing. Call it often: it also passes the
  /// signals of CatchEnd on to the command.
  [[nodiscard]] std::optional<int> TakeExitCode() const;
  /// Waits until TakeExitCode has a code or a signal comes, for 20 ms at most. It leaves SIGCHLD blocked.
  void Await() const;

 private:
  struct Shared;
  [[nodiscard]] int Supervise(pid_t parent, pid_t command) const;

  std::shared_ptr<Shared> shared_;  // with the supervisor
  pid_t supervisor_ = 0;
  Micros grace_ = 0;
  bool is_unattended_ = false;
  bool adopts_orphans_ = false;
};

}  // namespace cairn::cli
