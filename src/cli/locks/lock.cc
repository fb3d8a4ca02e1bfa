#include "cli/locks/lock.h"

#include <algorithm>
#include <cstdlib>
#include <ostream>

#include "base/system/clock.h"
#include "cli/locks/end_signal.h"
#include "cli/locks/supervised_command.h"
#include "client/recipes/place.h"

namespace cairn::cli {
namespace {

/// Keeps the lease alive until the command has ended. Returns its exit code.
int Attend(const SupervisedCommand& command, client::KeptLease* lease, const Streams& streams) {
  for (bool lost = false;;) {
    const std::optional<int> code = command.TakeExitCode();
    if (!lost) {
      lost = command.overdue() || (!code && !lease->Keep());
      command.SetDeadline(lost ? std::min(lease->LostAt(), system::MonotonicNow())
                               : lease->LostAt());
      if (lost) {
        *streams.err << "cairn lock: the lock was lost; stopping the command\n" << std::flush;
      }
    }
    if (!lost && code == SupervisedCommand::kCantRun) {
      *streams.err << "cairn lock: exit code 127: there is no such command, or it can't be run\n";
    }
    if (code) {
      return lost ? ExitCode(Code::kUnavailable) : *code;
    }
    command.Await();
  }
}

}  // namespace

int RunLock(const LockCommand& lock, client::Client* client, const Streams& streams, bool json) {
  CatchEnd();
  client::KeptLease lease(lock.seconds, client);
  const Result<Revision> token =
      client::AwaitTurn(lock.name, "waits", &lease, client, [] { return TakeEnd() == 0; });
  Status status = token.ok() && (token.value() == 0 || TakeEnd() != 0)
                      ? Status::Other("interrupted while waiting for the lock")
                      : token.status();
  if (status.ok()) {
    ::setenv("CAIRN_LOCK_REVISION", std::to_string(token.value()).c_str(), 1);
    const auto child = SupervisedCommand::Start(lock.command, lease.LostAt(), lease.Grace());
    status = child.status();
    if (child.ok()) {
      if (!child.value().adopts_orphans()) {
        *streams.err << "cairn lock: warning: this system can't track orphaned processes, so the "
                        "command's children may outlive the lock. Run cairn without emulation.\n";
      }
      const int code = Attend(child.value(), &lease, streams);
      lease.End();
      return code;
    }
  }
  lease.End();
  return Refuse(streams, json, "lock", status);
}

}  // namespace cairn::cli
