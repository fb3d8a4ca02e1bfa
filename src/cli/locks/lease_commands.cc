#include "cli/locks/lease_commands.h"

#include <ostream>
#include <utility>

#include "api/json/lease_id.h"
#include "base/text/input_error.h"
#include "base/text/json.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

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

int PrintLeaseResult(const Invocation& command, const std::string& op,
                     const client::OperationResult& result,
                     const std::vector<api::LeaseState>& leases) {
  std::ostream& out = *command.streams.out;
  if (!result.ok()) {
    return Reject(command, op, {result.code, result.message});
  }
  if (command.json && op == "lease revoke") {
    out << text::Dump(
               {{"op", op}, {"ok", true}, {"slot", result.slot}, {"revision", result.revision}})
        << "\n";
  }
  for (const api::LeaseState& lease : leases) {
    out << (command.json ? text::Dump(LeaseJson(lease, result)) + "\n" : LeaseText(lease));
  }
  return FinishOutput(command.streams, Code::kOk);
}

Status InvalidLeaseId(const std::string& id) {
  return Status::Usage(text::QuoteUnlessSecret(id) +
                       " is not a lease id: write the 16 digits that `cairn lease grant` "
                       "or `cairn lease list` printed");
}

int RunLeaseGrant(const Invocation& command, std::uint32_t seconds) {
  const api::LeaseGrant grant{command.client->NewLeaseId(), seconds};
  const client::OperationResult result =
      command.client->Do({Op::kLease, {}, api::EncodeGrant(grant)});
  return ExitCodeAfterWrite(command.streams, result.ok(),
                            PrintLeaseResult(command, "lease grant", result,
                                             {{grant.id, grant.seconds, grant.seconds * kSecond}}));
}

int RunLeaseRevoke(const Invocation& command, const std::string& typed_id) {
  const std::optional<api::LeaseId> id = json::ParseLeaseId(typed_id);
  const client::OperationResult result =
      id ? command.client->Do({Op::kRevoke, {}, api::EncodeRevoke({*id, 0})})
         : client::ToOperationResult(InvalidLeaseId(typed_id));
  return ExitCodeAfterWrite(command.streams, result.ok(),
                            PrintLeaseResult(command, "lease revoke", result, {}));
}

int RunLeaseQuery(const Invocation& command, const std::string& typed_id, bool renew) {
  const std::string op = renew ? "lease keep-alive" : "lease ttl";
  const std::optional<api::LeaseId> id = json::ParseLeaseId(typed_id);
  if (!id) {
    return Reject(command, op, InvalidLeaseId(typed_id));
  }
  client::OperationResult result = command.client->AskLease({*id, renew});
  const std::vector<api::LeaseState> leases = api::DecodeLeases(result.value);
  if (result.ok() && leases.empty()) {
    result = client::ErrorResult(Code::kNoLease,
                                 "there is no lease " + typed_id + "; it may have ended");
  }
  return PrintLeaseResult(command, op, result, leases);
}

int RunLeaseList(const Invocation& command) {
  const client::OperationResult result = command.client->AskLease({});
  const std::vector<api::LeaseState> leases = api::DecodeLeases(result.value);
  const int code = PrintLeaseResult(command, "lease list", result, leases);
  if (leases.size() < api::kMaxListedLeases) {
    return code;
  }
  return Reject(command, "lease list",
                Status::Other("the list is limited to the first " + text::CountText(leases.size()) +
                              " leases; `cairn lease ttl ID` shows any other one"));
}

}  // namespace

CLI::App* AddLeaseSubcommand(CLI::App* app, const std::shared_ptr<Context>& context,
                             const std::string& name, const std::string& description,
                             const std::function<int(const Invocation&)>& run) {
  CLI::App* subcommand = app->add_subcommand(name, description);
  AddGlobalOptions(subcommand, context->global);
  subcommand->callback([context, name, run] {
    const auto client = OpenClient(*context, 0);
    *context->exit_code =
        client.ok() ? run({client.value().get(), context->streams, context->global->json})
                    : ReportError(context->streams, context->global->json, name, client.status());
  });
  return subcommand;
}

void AddLeaseCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* lease =
      app->add_subcommand("lease", "Manage leases, which delete their keys when they expire");
  lease->require_subcommand(1);
  auto seconds = std::make_shared<std::uint32_t>();
  AddLeaseSubcommand(
      lease, context, "grant", "Create a lease, and print its id",
      [seconds](const Invocation& command) { return RunLeaseGrant(command, *seconds); })
      ->add_option("TIME", *seconds,
                   "how long it lives without a keep-alive: seconds, or a duration such as 10m")
      ->required()
      ->check(LeaseSeconds())
      ->type_name("");
  const auto add = [&](const char* name, const char* description,
                       int (*run)(const Invocation&, const std::string&)) {
    auto id = std::make_shared<std::string>();
    AddLeaseSubcommand(lease, context, name, description,
                       [id, run](const Invocation& command) { return run(command, *id); })
        ->add_option("ID", *id, "the id of the lease")
        ->required()
        ->type_name("");
  };
  add("keep-alive", "Renew a lease for its full TTL",
      [](const Invocation& command, const std::string& id) {
        return RunLeaseQuery(command, id, true);
      });
  add("ttl", "Show the remaining time of a lease",
      [](const Invocation& command, const std::string& id) {
        return RunLeaseQuery(command, id, false);
      });
  add("revoke", "End a lease now, and delete its keys", RunLeaseRevoke);
  AddLeaseSubcommand(lease, context, "list", "Print all leases", RunLeaseList);
}

}  // namespace cairn::cli
