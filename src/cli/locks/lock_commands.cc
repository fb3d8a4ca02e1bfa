#include "cli/locks/lock_commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ostream>

#include "base/system/clock.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/locks/lease_commands.h"
#include "client/recipes/lock_queue.h"
#include "process/interrupt.h"
#include "process/supervised_command.h"

namespace cairn::cli {
namespace {

void AddTtlOption(CLI::App* subcommand, std::uint32_t* seconds) {
  subcommand->add_option("--ttl", *seconds, "how long a dead holder keeps it (default: 10s)")
      ->check(LeaseSeconds())
      ->type_name("TIME");
}

struct LockArgs {
  std::string name;
  std::vector<std::string> command;
  std::uint32_t seconds = 10;
};

/// Keeps the lease alive until the command exits. Returns its exit code, or 4 if the lock is lost.
int KeepLeaseUntilExit(const process::SupervisedCommand& command, client::LeaseKeeper* lease,
                       const Streams& streams) {
  for (bool lost = false;;) {
    const std::optional<int> code = command.TakeExitCode();
    if (!lost) {
      lost = command.overdue() || (!code && !lease->Poll());
      command.SetDeadline(lost ? std::min(lease->LostAt(), system::MonotonicNow())
                               : lease->LostAt());
      if (lost) {
        *streams.err << "cairn lock: the lock was lost; stopping the command\n" << std::flush;
      }
    }
    if (!lost && code == process::SupervisedCommand::kCannotRun) {
      *streams.err << "cairn lock: exit code 127: there is no such command, or it can't be run\n";
    }
    if (code) {
      return lost ? ExitCode(Code::kUnavailable) : *code;
    }
    command.Await();
  }
}

int RunLock(const LockArgs& lock, client::Client* client, const Streams& streams, bool json) {
  process::CatchInterrupts();
  client::LeaseKeeper lease(lock.seconds, client);
  const Result<Revision> token = client::AwaitLock(lock.name, "waits", &lease, client,
                                                   [] { return process::TakeInterrupt() == 0; });
  Status status = token.ok() && (token.value() == 0 || process::TakeInterrupt() != 0)
                      ? Status::Other("interrupted while waiting for the lock")
                      : token.status();
  if (status.ok()) {
    ::setenv("CAIRN_LOCK_REVISION", std::to_string(token.value()).c_str(), 1);
    const auto child =
        process::SupervisedCommand::Start(lock.command, lease.LostAt(), lease.GracePeriod());
    status = child.status();
    if (child.ok()) {
      if (!child.value().adopts_orphans()) {
        *streams.err << "cairn lock: warning: this system can't track orphaned processes, so the "
                        "command's children may outlive the lock. Run cairn without emulation.\n";
      }
      const int code = KeepLeaseUntilExit(child.value(), &lease, streams);
      lease.Revoke();
      return code;
    }
  }
  lease.Revoke();
  return ReportError(streams, json, "lock", status);
}

void AddLockCommand(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<LockArgs>();
  CLI::App* lock =
      AddLeaseSubcommand(app, context, "lock", "Run COMMAND while holding the lock NAME",
                         [args](const Invocation& command) {
                           return RunLock(*args, command.client, command.streams, command.json);
                         });
  AddBytes(lock, "NAME", &args->name, "the lock; waiting clients get it in turn");
  AddCommandArgument(lock, &args->command);
  AddTtlOption(lock, &args->seconds);
  lock->footer(
      "COMMAND finds the fencing token in $CAIRN_LOCK_REVISION: each holder has a greater one "
      "than the holders before. The exit code is that of COMMAND; 4 if the lock was lost.");
}

struct ElectArgs {
  std::string name;
  std::string value;  // What observers see while this candidate leads, such as an address.
  std::uint32_t seconds = 10;
};

/// `value` is nullopt if there is no leader.
void PrintLeader(const Streams& streams, bool json, const std::optional<std::string>& value,
                 Revision revision) {
  if (json) {
    *streams.out << text::Dump({{"leader", value ? text::BytesToJson(*value) : text::Json(nullptr)},
                                {"revision", revision}});
  } else {
    *streams.out << (value
                         ? text::Quote(*value) + " leads since revision " + std::to_string(revision)
                         : "nobody leads");
  }
  *streams.out << "\n" << std::flush;
}

/// Prints a line when elected, and leads until interrupted. Returns 4 if the leadership is lost.
int RunCandidate(const ElectArgs& election, client::Client* client, const Streams& streams,
                 bool json) {
  process::CatchInterrupts();
  client::LeaseKeeper lease(election.seconds, client);
  bool interrupted = false;
  const auto should_continue = [&interrupted] {
    return !(interrupted = interrupted || process::TakeInterrupt() != 0);
  };
  const Result<Revision> token =
      client::AwaitLock(election.name, election.value, &lease, client, should_continue);
  Status status = token.status();
  if (token.ok() && token.value() != 0) {
    PrintLeader(streams, json, election.value, token.value());
    while (status.ok() && should_continue()) {
      ::usleep(client::LeaseKeeper::kPollInterval);
      status = lease.Poll() ? Status::Ok() : Status::Unavailable("the leadership was lost");
    }
  }
  lease.Revoke();
  return status.ok() ? FinishOutput(streams, Code::kOk)
                     : ReportError(streams, json, "elect", status);
}

/// Prints the leader, now and after each change, until the process is terminated.
int RunObserver(const std::string& name, client::Client* client, const Streams& streams,
                bool json) {
  const Status status = client::ObserveHolder(
      name, client, [&streams] { return streams.out->good(); },
      [&](const api::Entry* first) {
        PrintLeader(streams, json, first != nullptr ? std::optional(first->value) : std::nullopt,
                    first != nullptr ? first->created : 0);
      });
  return status.ok() ? FinishOutput(streams, Code::kOther)
                     : ReportError(streams, json, "elect", status);
}

void AddElectCommand(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<ElectArgs>();
  auto observes = std::make_shared<bool>(false);
  CLI::App* elect = AddLeaseSubcommand(
      app, context, "elect", "Campaign in the election NAME, and lead until Ctrl-C",
      [args, observes](const Invocation& command) {
        return *observes ? RunObserver(args->name, command.client, command.streams, command.json)
                         : RunCandidate(*args, command.client, command.streams, command.json);
      });
  AddBytes(elect, "NAME", &args->name, "the election; one candidate leads at a time");
  CLI::Option* value =
      AllowEmpty(elect->add_option("VALUE", args->value,
                                   "the value that observers see while this candidate leads"))
          ->type_name("");
  elect
      ->add_flag("--observe", *observes,
                 "do not campaign: print the leader, now and after each change")
      ->excludes(value);
  AddTtlOption(elect, &args->seconds);
}

}  // namespace

CLI::Option* AddCommandArgument(CLI::App* subcommand, std::vector<std::string>* command) {
  const auto store = [command](const CLI::results_t& arguments) {
    *command = arguments;
    return true;
  };
  // With extra arguments allowed, CLI11 would split "[1,2]". So expect very many arguments instead.
  return AllowEmpty(
             subcommand->add_option("COMMAND", store, "the command and its arguments, after --"))
      ->expected(CLI::detail::expected_max_vector_size, -1)
      ->allow_extra_args(false)
      ->take_all()
      ->required()
      ->type_name("");
}

void AddLockCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddLockCommand(app, context);
  AddElectCommand(app, context);
}

}  // namespace cairn::cli
