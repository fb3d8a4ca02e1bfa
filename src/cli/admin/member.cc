#include <unistd.h>

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/command_outcome.h"
#include "cli/render/members_text.h"
#include "client/member_change.h"
#include "config/add_entry.h"
#include "config/members_file.h"
#include "health/summary.h"
#include "process/interrupt.h"

namespace cairn::cli {
namespace {

using MemberKind = client::MemberChangeRequest::Kind;

/// A subcommand that changes the member table.
struct MemberSubcommand {
  const char* name = "";
  MemberKind kind = MemberKind::kAdd;
  const char* description = "";
  bool waits_for_node = false;  ///< The subcommand accepts --no-wait.
};
constexpr std::array<MemberSubcommand, 5> kMemberSubcommands = {{
    {"add", MemberKind::kAdd, "Add node N, and wait until it votes", true},
    {"promote", MemberKind::kPromote, "Give the learner N a vote once it has caught up", true},
    {"update", MemberKind::kUpdate,
     "Record the address and key that the cluster file has for node N", false},
    {"remove", MemberKind::kRemove, "Remove node N, and wait until it may be switched off", false},
    {"replace", MemberKind::kReplace,
     "Update node N, and wait until its new machine has taken its place", true},
}};

struct MemberArgs {
  std::uint64_t node = 0;
  bool learner = false;
  bool no_wait = false;
  std::string host = {};  ///< If set, the node's entry is written into the cluster file.
  std::string name = {};
  std::string public_key = {};
};

/// Checks that the file has the cluster key, without which the new node would try to form its own
/// cluster. `writes_key` means that the command will add a missing key to the file.
Status CheckFileClusterKey(const config::Cluster& file, const client::MembershipView& membership,
                           bool writes_key) {
  if (file.cluster_key.empty() && writes_key) {
    return membership.cluster_key.empty()
               ? Status::Unavailable("the cluster has no key yet: try again in a moment")
               : Status::Ok();
  }
  if (file.cluster_key.empty()) {
    return Status::Usage("a new node joins only with a file that has the cluster key: write " +
                         (membership.cluster_key.empty()
                              ? "what `cairn key` prints as `key`"
                              : "key = \"" + membership.cluster_key + "\"") +
                         " below [cluster] in " + file.path);
  }
  return membership.cluster_key.empty() || membership.cluster_key == file.cluster_key
             ? Status::Ok()
             : Status::Integrity("the nodes have the cluster key " + membership.cluster_key +
                                 ", and " + file.path +
                                 " has a different one: check its addresses, or correct its `key`");
}

Result<config::PlannedEntry> PlanEntryAtHost(client::Client* client,
                                             const client::MemberChangeRequest& request,
                                             const client::MembershipView& membership,
                                             const config::WantedEntry& wanted) {
  CAIRN_RETURN_IF_ERROR(CheckFileClusterKey(client->cluster(), membership, true));
  const client::MemberState* const state = membership.Find(request.node);
  if (request.kind == MemberKind::kReplace && state != nullptr && state->connected &&
      state->member.address.host != wanted.host) {
    return Status::Usage("node " + std::to_string(request.node) + " is still running at " +
                         state->member.address.host +
                         "; stop it first, or add the new machine under a free id");
  }
  return config::PlanNodeEntry(client->cluster(), request.node, wanted);
}

/// Deletes a key that was created for a rejected request. Returns advice if the key is older.
std::string DiscardPlannedEntry(const config::Cluster& file, const config::PlannedEntry& entry) {
  const std::string path = config::NodeKeyPath(file, entry.node.id);
  if (entry.has_new_key) {
    ::unlink(path.c_str());
    return "";
  }
  return entry.node.key && file.Find(entry.node.id) == nullptr
             ? ". The key came from " + path + ": delete that file to create a new key"
             : "";
}

/// Sets `entry` if it must be written to the cluster file once the cluster has recorded the change.
Result<client::MemberChangeRequest> BuildMemberRequest(client::Client* client, MemberKind kind,
                                                       const MemberArgs& args,
                                                       std::optional<config::PlannedEntry>* entry) {
  CAIRN_RETURN_IF_ERROR(client::CheckMemberId(args.node));
  client::MemberChangeRequest request{.kind = kind,
                                      .node = static_cast<NodeId>(args.node),
                                      .learner = args.learner,
                                      .wait = !args.no_wait};
  if (kind == MemberKind::kPromote || kind == MemberKind::kRemove) {
    return request;
  }
  client::MembershipView membership;
  CAIRN_RETURN_IF_ERROR(
      kind == MemberKind::kUpdate ? Status::Ok() : client::AwaitMembership(*client, &membership));
  const config::NodeAddress* const listed = client->cluster().Find(request.node);
  config::WantedEntry wanted{args.host, args.name, keys::ParsePublicKey(args.public_key)};
  if (!args.public_key.empty() && !wanted.key) {
    return Status::Usage("--public-key takes the key that `cairn keys show FILE` prints");
  }
  if (kind == MemberKind::kAdd && membership.table.IsReserved(request.node)) {
    const Member& reserved = *membership.table.Find(request.node);
    wanted.reserved = &reserved.address;
    wanted.host = wanted.host.empty() ? reserved.address.host : wanted.host;
    request.learner = reserved.role == MemberRole::kLearner;
  }
  if (wanted.host.empty() && listed != nullptr && (wanted.key || !wanted.name.empty())) {
    wanted.host = listed->host;
    wanted.key = wanted.key ? wanted.key : listed->key;
  }
  if (!wanted.host.empty()) {
    const Result<config::PlannedEntry> planned =
        PlanEntryAtHost(client, request, membership, wanted);
    CAIRN_RETURN_IF_ERROR(planned.status());
    *entry = planned.value();
    request.address = config::ToMember(planned->node).address;
    if (!config::MayServeHttp(planned->node, client->cluster())) {
      request.address.http_port = 0;
    }
    if (!config::MayServeEtcd(planned->node, client->cluster())) {
      request.address.etcd_port = 0;
    }
    return request;
  }
  if (listed == nullptr) {
    return Status::Usage("the address of node " + std::to_string(request.node) +
                         " comes from the cluster file: write a [[node]] table with id = " +
                         std::to_string(request.node) + " into " + client->cluster().path +
                         (kind == MemberKind::kUpdate ? "" : ", or pass --host HOST"));
  }
  request.address = config::ToMember(*listed).address;
  CAIRN_RETURN_IF_ERROR(kind == MemberKind::kAdd
                            ? CheckFileClusterKey(client->cluster(), membership, false)
                            : Status::Ok());
  return request;
}

Status WritePlannedEntry(const config::Cluster& file, const config::PlannedEntry& entry,
                         const std::string& cluster_key,
                         const std::function<void(const std::string&)>& report) {
  const config::NodeAddress& node = entry.node;
  Status status = config::WriteNodeEntry(file.path, node,
                                         file.cluster_key.empty() ? cluster_key : file.cluster_key);
  const std::string path = config::NodeKeyPath(file, node.id);
  const Result<keys::KeyFile> local = keys::LoadKeyFile(path);
  const std::string key_file = local.ok() && local->link.public_key == node.key
                                   ? (entry.has_new_key ? "the new key " : "") + path
                                   : "its key";
  if (status.ok()) {
    report("wrote node " + std::to_string(node.id) + " and the cluster key into " + file.path +
           (node.key ? "; its machine needs that file and " + key_file : ""));
  }
  return status;
}

/// Returns the steps that the operator should take once the change is recorded.
std::vector<std::string> MemberAdvice(const client::MemberChangeRequest& request,
                                      const client::MembershipView& membership,
                                      const config::Cluster& file) {
  const std::string id = std::to_string(request.node);
  const client::MemberState* const state = membership.Find(request.node);
  std::vector<std::string> advice;
  const bool needs_start = request.kind == MemberKind::kAdd || request.kind == MemberKind::kReplace;
  if (needs_start && state != nullptr && !state->connected) {
    advice.push_back(
        "start node " + id +
        " with this file and an empty data directory, unless it is running: cairn server " + id +
        " --config " + file.path);
  }
  if (request.kind == MemberKind::kRemove && file.has_keys() &&
      file.Find(request.node) != nullptr) {
    advice.push_back("if the key of node " + id +
                     " may be stolen, also give all nodes the file that `cairn member list --toml` "
                     "prints, because a node that loses its disk trusts its file");
  }
  return advice;
}

/// Lists the members, as a cluster file if `as_file` is set. Without a majority, lists what the
/// reachable nodes know.
CommandOutcome ListMembers(client::Client* client, bool as_file) {
  client::MembershipView membership;
  CommandOutcome outcome;
  outcome.result = client::ToOperationResult(client::AwaitMembership(*client, &membership));
  outcome.result.leader = membership.leader;
  outcome.json_fields = MembershipJson(membership);
  if (!membership.is_known) {
    return outcome;
  }
  // A key that is pinned in the file always wins over the key that a node reports.
  const config::Cluster& file = client->cluster();
  const std::string& key = file.cluster_key.empty() ? membership.cluster_key : file.cluster_key;
  outcome.text =
      as_file ? config::FormatCluster(file, membership.table, key) : MembershipText(membership);
  if (as_file) {
    outcome.json_fields["toml"] = outcome.text;
  }
  return outcome;
}

CommandOutcome TransferLeadership(client::Client* client, NodeId node) {
  const Status known = client->FindNode(node);
  CommandOutcome outcome;
  outcome.result = known.ok() ? client->Manage({.kind = api::ManageCall::Kind::kLead, .node = node})
                              : client::ToOperationResult(known);
  if (outcome.result.ok()) {
    outcome.result.leader = node;
    outcome.text = outcome.result.value + "\n";
  }
  return outcome;
}

/// Requests the change and waits for it, until `keep_going` returns false. Passes progress and
/// advice to `report`, one message at a time.
CommandOutcome ExecuteMemberChange(client::Client* client, const MemberSubcommand& change,
                                   const MemberArgs& args,
                                   const std::function<void(const std::string&)>& report,
                                   const std::function<bool()>& keep_going) {
  std::optional<config::PlannedEntry> entry;
  const Result<client::MemberChangeRequest> request =
      BuildMemberRequest(client, change.kind, args, &entry);
  if (!request.ok()) {
    return {.result = client::ErrorResult(request.status().code(),
                                          request.status().message() + "; nothing was changed"),
            .json_fields = MembershipJson({})};
  }
  Status written;
  const auto on_recorded = [&](const client::MembershipView& membership) {
    if (entry) {
      written = WritePlannedEntry(client->cluster(), *entry, membership.cluster_key, report);
      entry.reset();
    }
    if (!written.ok()) {
      return;
    }
    for (const std::string& message :
         MemberAdvice(request.value(), membership, client->cluster())) {
      report(message);
    }
  };
  const auto keep_waiting = [&] { return written.ok() && (!keep_going || keep_going()); };
  client::MemberChangeResult done = client::ChangeMembers(
      *client, request.value(),
      {.on_progress = report, .on_recorded = on_recorded, .should_continue = keep_waiting});
  if (entry && !done.result.ok() && done.result.code != Code::kUnknownOutcome) {
    done.result.message += DiscardPlannedEntry(client->cluster(), *entry);
  }
  if (!written.ok()) {
    done.result = client::ErrorResult(
        Code::kUnknownOutcome,
        "the cluster has recorded the node, but the cluster file lacks it: " + written.message() +
            "; correct that, and repeat the command");
  }
  CommandOutcome outcome{.result = std::move(done.result),
                         .json_fields = MembershipJson(done.membership)};
  if (outcome.result.ok()) {
    const std::string line =
        outcome.result.value + "; " + health::FaultToleranceText(done.membership);
    outcome.text = line + "\n";
    outcome.json_fields["message"] = line;
  }
  return outcome;
}

int RunLead(const Invocation& command, NodeId node) {
  const char* const name = "member lead";
  const CommandOutcome outcome = TransferLeadership(command.client, node);
  if (command.streams.console_client != nullptr) {
    return ReportAdminOutcome(command, name, outcome);
  }
  if (!outcome.result.ok()) {
    return Reject(command, name, Status(outcome.result.code, outcome.result.message));
  }
  *command.streams.out << (command.json
                               ? text::Dump({{"ok", true}, {"op", name}, {"leader", node}}) + "\n"
                               : outcome.text);
  return FinishOutput(command.streams, Code::kOk);
}

int RunMemberChange(const Invocation& command, const MemberSubcommand& change,
                    const MemberArgs& args) {
  const std::string name = std::string("member ") + change.name;
  const auto report = [&](const std::string& message) {
    *command.streams.err << "cairn " << name << ": " << message << "\n" << std::flush;
  };
  // Catch the signal, so that it ends the wait with a message on the state of the change.
  if (command.streams.console_client == nullptr) {
    process::CatchInterrupts();
  }
  return ReportAdminOutcome(command, name,
                            ExecuteMemberChange(command.client, change, args, report,
                                                [] { return process::TakeInterrupt() == 0; }));
}

void AddMemberChange(CLI::App* member, const std::shared_ptr<Context>& context,
                     const MemberSubcommand& change) {
  auto args = std::make_shared<MemberArgs>();
  CLI::App* app = AddCommand(member, context, change.name, change.description,
                             [&change, args](const Invocation& command) {
                               return RunMemberChange(command, change, *args);
                             });
  app->add_option("N", args->node, "the node's id, 1 to 9")->required()->type_name("");
  if (change.kind == MemberKind::kAdd) {
    app->add_flag("--learner", args->learner,
                  "the node gets all blocks and serves clients, but does not vote");
  }
  if (change.kind == MemberKind::kAdd || change.kind == MemberKind::kReplace) {
    app->add_option("--host", args->host,
                    "the node's machine; writes its entry and the cluster key into the cluster "
                    "file (default: the entry that the file has)")
        ->type_name("HOST");
    app->add_option("--name", args->name, "the node's name in lists of members (default: nodeN)")
        ->type_name("NAME");
    app->add_option("--public-key", args->public_key, "use this key instead of creating one")
        ->type_name("KEY");
  }
  if (change.waits_for_node) {
    app->add_flag("--no-wait", args->no_wait,
                  "return once the change is accepted, before the node has caught up");
  }
}

}  // namespace

void AddMemberCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* member = app->add_subcommand("member", "List, add, remove and replace nodes");
  member->require_subcommand(1);
  auto as_file = std::make_shared<bool>(false);
  AddCommand(
      member, context, "list", "Show the members, and how many failures the cluster tolerates",
      [as_file](const Invocation& command) {
        return ReportAdminOutcome(command, "member list", ListMembers(command.client, *as_file));
      })
      ->add_flag("--toml", *as_file, "print a cluster file with these members and the cluster key");
  for (const MemberSubcommand& change : kMemberSubcommands) {
    AddMemberChange(member, context, change);
  }
  auto node = std::make_shared<NodeId>();
  CLI::App* lead =
      AddCommand(member, context, "lead", "Transfer the leadership to node N", node, RunLead);
  AddNode(lead, "N", node.get(), "the new leader")->required();
}

}  // namespace cairn::cli
