#include "cli/locks/lease_verbs.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ostream>
#include <utility>

#include "api/json/lease_id.h"
#include "base/system/clock.h"
#include "base/text/json.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "cli/locks/end_signal.h"
#include "cli/locks/supervised_command.h"
#include "client/recipes/place.h"

namespace cairn::cli {
namespace {

struct LeaseWords {
  std::string id;
  std::uint32_t seconds = 0;
};

text::Json LeaseJson(const api::LeaseState& lease, const client::OperationResult& result) {
  return {{"id", text::ClientText(lease.id)},
          {"seconds", lease.seconds},
          {"left", static_cast<double>(lease.left) / kSecond},
          {"slot", result.slot},
          {"revision", result.revision}};
}

std::string LeaseText(const api::LeaseState& lease) {
  return text::ClientText(lease.id) + "  " + std::to_string(lease.seconds) + " s, " +
         text::SecondsText(lease.left) + " left\n";
}

int Say(const Context& context, const std::string& op, const client::OperationResult& result,
        const std::vector<api::LeaseState>& leases) {
  std::ostream& out = *context.streams.out;
  if (!result.ok()) {
    return Refuse(context.streams, context.global->json, op, {result.code, result.message});
  }
  if (context.global->json && op == "lease revoke") {
    out << text::Dump(
               {{"op", op}, {"ok", true}, {"slot", result.slot}, {"revision", result.revision}})
        << "\n";
  }
  for (const api::LeaseState& lease : leases) {
    out << (context.global->json ? text::Dump(LeaseJson(lease, result)) + "\n" : LeaseText(lease));
  }
  return Written(context.streams, Code::kOk);
}

Status WrongId(const std::string& id) {
  return Status::Usage(text::QuoteUnlessSecret(id) +
                       " is not a lease id: write the 16 digits that `cairn lease grant` "
                       "or `cairn lease list` printed");
}

int Grant(const Context& context, client::Client& client, const LeaseWords& words) {
  const api::LeaseGrant grant{client.NewLeaseId(), words.seconds};
  const client::OperationResult result = client.Do({Op::kLease, {}, api::EncodeGrant(grant)});
  return AfterWrite(
      context.streams, result.ok(),
      Say(context, "lease grant", result, {{grant.id, grant.seconds, grant.seconds * kSecond}}));
}

int Revoke(const Context& context, client::Client& client, const LeaseWords& words) {
  const std::optional<api::LeaseId> id = json::ParseLease(words.id);
  const client::OperationResult result =
      id ? client.Do({Op::kRevoke, {}, api::EncodeRevoke({*id, 0})})
         : client::ResultOf(WrongId(words.id));
  return AfterWrite(context.streams, result.ok(), Say(context, "lease revoke", result, {}));
}

int Ask(const Context& context, client::Client& client, const LeaseWords& words, bool renew) {
  const std::string op = renew ? "lease keep-alive" : "lease ttl";
  const std::optional<api::LeaseId> id = json::ParseLease(words.id);
  if (!id) {
    return Refuse(context.streams, context.global->json, op, WrongId(words.id));
  }
  client::OperationResult result = client.AskLease({*id, renew});
  const std::vector<api::LeaseState> leases = api::DecodeLeases(result.value);
  if (result.ok() && leases.empty()) {
    result =
        client::Failed(Code::kNoLease, "there is no lease " + words.id + "; it may have ended");
  }
  return Say(context, op, result, leases);
}

int List(const Context& context, client::Client& client, const LeaseWords& /*words*/) {
  const client::OperationResult result = client.AskLease({});
  const std::vector<api::LeaseState> leases = api::DecodeLeases(result.value);
  const int code = Say(context, "lease list", result, leases);
  if (leases.size() < api::kMostListedLeases) {
    return code;
  }
  return Refuse(context.streams, context.global->json, "lease list",
                Status::Other("the list is limited to the first " + text::CountText(leases.size()) +
                              " leases; `cairn lease ttl ID` shows any other one"));
}

using Run = std::function<int(const Context&, client::Client&, const LeaseWords&)>;

CLI::App* Add(CLI::App* app, const std::shared_ptr<Context>& context, const std::string& name,
              const std::string& what, const std::shared_ptr<LeaseWords>& words, const Run& run) {
  CLI::App* verb = app->add_subcommand(name, what);
  AddGlobalOptions(verb, context->global);
  verb->callback([context, name, words, run] {
    const auto client = OpenClient(*context, 0);
    *context->exit_code =
        client.ok() ? run(*context, *client.value(), *words)
                    : Refuse(context->streams, context->global->json, name, client.status());
  });
  return verb;
}

void AddTtl(CLI::App* verb, std::uint32_t* seconds) {
  verb->add_option("--ttl", *seconds, "how long a dead holder keeps it (default: 10s)")
      ->check(LeaseSeconds())
      ->type_name("TIME");
}

struct LockCommand {
  std::string name;
  std::vector<std::string> command;
  std::uint32_t seconds = 10;
};

/// Keeps the lease alive until the command exits. Returns its exit code, or 4 if the lock is lost.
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

void AddLock(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<LockCommand>();
  CLI::App* lock = Add(app, context, "lock", "Run COMMAND while holding the lock NAME", nullptr,
                       [words](const Context& c, client::Client& client, const LeaseWords&) {
                         return RunLock(*words, &client, c.streams, c.global->json);
                       });
  AddBytes(lock, "NAME", &words->name, "the lock; waiting clients get it in turn");
  AddCommandArgument(lock, &words->command);
  AddTtl(lock, &words->seconds);
  lock->footer(
      "COMMAND finds the fencing token in $CAIRN_LOCK_REVISION: each holder has a greater one "
      "than the holders before. The exit code is that of COMMAND; 4 if the lock was lost.");
}

struct Election {
  std::string name;
  std::string value;  // What observers see while this candidate leads, such as an address.
  std::uint32_t seconds = 10;
};

/// `value` is nullopt if there is no leader.
void PrintLeader(const Streams& streams, bool json, const std::optional<std::string>& value,
                 Revision revision) {
  if (json) {
    *streams.out << text::Dump({{"leader", value ? text::BytesJson(*value) : text::Json(nullptr)},
                                {"revision", revision}});
  } else {
    *streams.out << (value
                         ? text::Quote(*value) + " leads since revision " + std::to_string(revision)
                         : "nobody leads");
  }
  *streams.out << "\n" << std::flush;
}

/// Prints a line when elected, and leads until interrupted. Returns 4 if the leadership is lost.
int RunCandidate(const Election& election, client::Client* client, const Streams& streams,
                 bool json) {
  CatchEnd();
  client::KeptLease lease(election.seconds, client);
  bool ended = false;
  const auto goes_on = [&ended] { return !(ended = ended || TakeEnd() != 0); };
  const Result<Revision> token =
      client::AwaitTurn(election.name, election.value, &lease, client, goes_on);
  Status status = token.status();
  if (token.ok() && token.value() != 0) {
    PrintLeader(streams, json, election.value, token.value());
    while (status.ok() && goes_on()) {
      ::usleep(client::KeptLease::kKeepEvery);
      status = lease.Keep() ? Status::Ok() : Status::Unavailable("the leadership was lost");
    }
  }
  lease.End();
  return status.ok() ? Written(streams, Code::kOk) : Refuse(streams, json, "elect", status);
}

/// Prints the leader, now and after each change, until the process is terminated.
int RunObserver(const std::string& name, client::Client* client, const Streams& streams,
                bool json) {
  const Status status = client::Observe(
      name, client, [&streams] { return streams.out->good(); },
      [&](const api::Entry* first) {
        PrintLeader(streams, json, first != nullptr ? std::optional(first->value) : std::nullopt,
                    first != nullptr ? first->created : 0);
      });
  return status.ok() ? Written(streams, Code::kOther) : Refuse(streams, json, "elect", status);
}

void AddElect(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Election>();
  auto observes = std::make_shared<bool>(false);
  CLI::App* elect =
      Add(app, context, "elect", "Campaign in the election NAME, and lead until Ctrl-C", nullptr,
          [words, observes](const Context& c, client::Client& client, const LeaseWords&) {
            return *observes ? RunObserver(words->name, &client, c.streams, c.global->json)
                             : RunCandidate(*words, &client, c.streams, c.global->json);
          });
  AddBytes(elect, "NAME", &words->name, "the election; one candidate leads at a time");
  CLI::Option* value = elect
                           ->add_option("VALUE", words->value,
                                        "the value that observers see while this candidate leads")
                           ->type_name("");
  elect
      ->add_flag("--observe", *observes,
                 "do not campaign: print the leader, now and after each change")
      ->excludes(value);
  AddTtl(elect, &words->seconds);
}

}  // namespace

CLI::Option* AddCommandArgument(CLI::App* verb, std::vector<std::string>* command) {
  const auto take = [command](const CLI::results_t& typed) {
    *command = typed;
    return true;
  };
  // With extra arguments allowed, CLI11 would split "[1,2]". So expect very many arguments instead.
  return verb->add_option("COMMAND", take, "the command and its arguments, after --")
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
  auto grant = std::make_shared<LeaseWords>();
  Add(lease, context, "grant", "Create a lease, and print its id", grant, Grant)
      ->add_option("TIME", grant->seconds,
                   "how long it lives without a keep-alive: seconds, or a duration such as 10m")
      ->required()
      ->check(LeaseSeconds())
      ->type_name("");
  const auto add = [&](const char* name, const char* what, const Run& run) {
    auto words = std::make_shared<LeaseWords>();
    Add(lease, context, name, what, words, run)
        ->add_option("ID", words->id, "the id of the lease")
        ->required()
        ->type_name("");
  };
  add("keep-alive", "Renew a lease for its full TTL",
      [](const Context& c, client::Client& client, const LeaseWords& words) {
        return Ask(c, client, words, true);
      });
  add("ttl", "Show the remaining time of a lease",
      [](const Context& c, client::Client& client, const LeaseWords& words) {
        return Ask(c, client, words, false);
      });
  add("revoke", "End a lease now, and delete its keys", Revoke);
  Add(lease, context, "list", "Print all leases", std::make_shared<LeaseWords>(), List);
  AddLock(app, context);
  AddElect(app, context);
}

}  // namespace cairn::cli
