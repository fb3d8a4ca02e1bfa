#include "cli/locks/lease_commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ostream>
#include <utility>

#include "api/json/lease_id.h"
#include "base/system/clock.h"
#include "base/text/input_error.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/locks/interrupt.h"
#include "cli/locks/supervised_command.h"
#include "client/recipes/lock_queue.h"

namespace cairn::cli {
namespace {

struct LeaseArgs {
  std::string id;
  std::uint32_t seconds = 0;
};

text::Json LeaseJson(const api::LeaseState& lease, const client::OperationResult& result) {
  return {{"id", text::ClientText(lease.id)},
          {"seconds", lease.seconds},
          {"left", static_cast<double>(lease.remaining) / kSecond},
          {"slot", result.slot},
          {"revision", result.revision}};
}

std::string LeaseText(const api::LeaseState& lease) {
  return text::ClientText(lease.id) + "  " + std::to_string(lease.seconds) + " s, " +
         text::SecondsText(lease.remaining) + " left\n";
}

int PrintLeaseResult(const Context& context, const std::string& op,
                     const client::OperationResult& result,
                     const std::vector<api::LeaseState>& leases) {
  std::ostream& out = *context.streams.out;
  if (!result.ok()) {
    return ReportError(context.streams, context.global->json, op, {result.code, result.message});
  }
  if (context.global->json && op == "lease revoke") {
    out << text::Dump(
               {{"op", op}, {"ok", true}, {"slot", result.slot}, {"revision", result.revision}})
        << "\n";
  }
  for (const api::LeaseState& lease : leases) {
    out << (context.global->json ? text::Dump(LeaseJson(lease, result)) + "\n" : LeaseText(lease));
  }
  return FinishOutput(context.streams, Code::kOk);
}

Status InvalidLeaseId(const std::string& id) {
  return Status::Usage(text::QuoteUnlessSecret(id) +
                       " is not a lease id: write the 16 digits that `cairn lease grant` "
                       "or `cairn lease list` printed");
}

int RunLeaseGrant(const Context& context, client::Client& client, const LeaseArgs& args) {
  const api::LeaseGrant grant{client.NewLeaseId(), args.seconds};
  const client::OperationResult result = client.Do({Op::kLease, {}, api::EncodeGrant(grant)});
  return ExitCodeAfterWrite(context.streams, result.ok(),
                            PrintLeaseResult(context, "lease grant", result,
                                             {{grant.id, grant.seconds, grant.seconds * kSecond}}));
}

int RunLeaseRevoke(const Context& context, client::Client& client, const LeaseArgs& args) {
  const std::optional<api::LeaseId> id = json::ParseLeaseId(args.id);
  const client::OperationResult result =
      id ? client.Do({Op::kRevoke, {}, api::EncodeRevoke({*id, 0})})
         : client::ToOperationResult(InvalidLeaseId(args.id));
  return ExitCodeAfterWrite(context.streams, result.ok(),
                            PrintLeaseResult(context, "lease revoke", result, {}));
}

int RunLeaseQuery(const Context& context, client::Client& client, const LeaseArgs& args,
                  bool renew) {
  const std::string op = renew ? "lease keep-alive" : "lease ttl";
  const std::optional<api::LeaseId> id = json::ParseLeaseId(args.id);
  if (!id) {
    return ReportError(context.streams, context.global->json, op, InvalidLeaseId(args.id));
  }
  client::OperationResult result = client.AskLease({*id, renew});
  const std::vector<api::LeaseState> leases = api::DecodeLeases(result.value);
  if (result.ok() && leases.empty()) {
    result =
        client::ErrorResult(Code::kNoLease, "there is no lease " + args.id + "; it may have ended");
  }
  return PrintLeaseResult(context, op, result, leases);
}

int RunLeaseList(const Context& context, client::Client& client, const LeaseArgs& /*words*/) {
  const client::OperationResult result = client.AskLease({});
  const std::vector<api::LeaseState> leases = api::DecodeLeases(result.value);
  const int code = PrintLeaseResult(context, "lease list", result, leases);
  if (leases.size() < api::kMaxListedLeases) {
    return code;
  }
  return ReportError(
      context.streams, context.global->json, "lease list",
      Status::Other("the list is limited to the first " + text::CountText(leases.size()) +
                    " leases; `cairn lease ttl ID` shows any other one"));
}

using LeaseHandler = std::function<int(const Context&, client::Client&, const LeaseArgs&)>;

CLI::App* AddLeaseSubcommand(CLI::App* app, const std::shared_ptr<Context>& context,
                             const std::string& name, const std::string& description,
                             const std::shared_ptr<LeaseArgs>& args, const LeaseHandler& handler) {
  CLI::App* subcommand = app->add_subcommand(name, description);
  AddGlobalOptions(subcommand, context->global);
  subcommand->callback([context, name, args, handler] {
    const auto client = OpenClient(*context, 0);
    *context->exit_code =
        client.ok() ? handler(*context, *client.value(), *args)
                    : ReportError(context->streams, context->global->json, name, client.status());
  });
  return subcommand;
}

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
int KeepLeaseUntilExit(const SupervisedCommand& command, client::LeaseKeeper* lease,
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
    if (!lost && code == SupervisedCommand::kCannotRun) {
      *streams.err << "cairn lock: exit code 127: there is no such command, or it can't be run\n";
    }
    if (code) {
      return lost ? ExitCode(Code::kUnavailable) : *code;
    }
    command.Await();
  }
}

int RunLock(const LockArgs& lock, client::Client* client, const Streams& streams, bool json) {
  CatchInterrupts();
  client::LeaseKeeper lease(lock.seconds, client);
  const Result<Revision> token =
      client::AwaitLock(lock.name, "waits", &lease, client, [] { return TakeInterrupt() == 0; });
  Status status = token.ok() && (token.value() == 0 || TakeInterrupt() != 0)
                      ? Status::Other("interrupted while waiting for the lock")
                      : token.status();
  if (status.ok()) {
    ::setenv("CAIRN_LOCK_REVISION", std::to_string(token.value()).c_str(), 1);
    const auto child = SupervisedCommand::Start(lock.command, lease.LostAt(), lease.GracePeriod());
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
      AddLeaseSubcommand(app, context, "lock", "Run COMMAND while holding the lock NAME", nullptr,
                         [args](const Context& c, client::Client& client, const LeaseArgs&) {
                           return RunLock(*args, &client, c.streams, c.global->json);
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
  CatchInterrupts();
  client::LeaseKeeper lease(election.seconds, client);
  bool interrupted = false;
  const auto should_continue = [&interrupted] {
    return !(interrupted = interrupted || TakeInterrupt() != 0);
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
      app, context, "elect", "Campaign in the election NAME, and lead until Ctrl-C", nullptr,
      [args, observes](const Context& c, client::Client& client, const LeaseArgs&) {
        return *observes ? RunObserver(args->name, &client, c.streams, c.global->json)
                         : RunCandidate(*args, &client, c.streams, c.global->json);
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

void AddLeaseCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* lease =
      app->add_subcommand("lease", "Manage leases, which delete their keys when they expire");
  lease->require_subcommand(1);
  auto grant = std::make_shared<LeaseArgs>();
  AddLeaseSubcommand(lease, context, "grant", "Create a lease, and print its id", grant,
                     RunLeaseGrant)
      ->add_option("TIME", grant->seconds,
                   "how long it lives without a keep-alive: seconds, or a duration such as 10m")
      ->required()
      ->check(LeaseSeconds())
      ->type_name("");
  const auto add = [&](const char* name, const char* description, const LeaseHandler& handler) {
    auto args = std::make_shared<LeaseArgs>();
    AddLeaseSubcommand(lease, context, name, description, args, handler)
        ->add_option("ID", args->id, "the id of the lease")
        ->required()
        ->type_name("");
  };
  add("keep-alive", "Renew a lease for its full TTL",
      [](const Context& c, client::Client& client, const LeaseArgs& args) {
        return RunLeaseQuery(c, client, args, true);
      });
  add("ttl", "Show the remaining time of a lease",
      [](const Context& c, client::Client& client, const LeaseArgs& args) {
        return RunLeaseQuery(c, client, args, false);
      });
  add("revoke", "End a lease now, and delete its keys", RunLeaseRevoke);
  AddLeaseSubcommand(lease, context, "list", "Print all leases", std::make_shared<LeaseArgs>(),
                     RunLeaseList);
  AddLockCommand(app, context);
  AddElectCommand(app, context);
}

}  // namespace cairn::cli
