#include "cli/admin/member.h"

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
#include "cli/admin/order_outcome.h"
#include "cli/locks/end_signal.h"
#include "cli/render/members_text.h"
#include "client/member_change.h"
#include "config/add_entry.h"
#include "config/members_file.h"

namespace cairn::cli {
namespace {

using MemberKind = client::MemberOrder::Kind;

/// A subcommand that changes the member table.
struct MemberVerb {
  const char* name = "";
  MemberKind kind = MemberKind::kAdd;
  const char* what = "";
  bool awaits_node = false;  ///< The subcommand accepts --no-wait.
};
constexpr std::array<MemberVerb, 5> kMemberVerbs = {{
    {"add", MemberKind::kAdd, "Add node N, and wait until it votes", true},
    {"promote", MemberKind::kPromote, "Give the learner N a vote once it has caught up", true},
    {"update", MemberKind::kUpdate,
     "Record the address and key that the cluster file has for node N", false},
    {"remove", MemberKind::kRemove, "Remove node N, and wait until it may be switched off", false},
    {"replace", MemberKind::kReplace,
     "Update node N, and wait until its new machine has taken its place", true},
}};

struct MemberWords {
  std::uint64_t node = 0;
  bool learner = false;
  bool no_wait = false;
  std::string host = {};  ///< If set, the node's entry is written into the cluster file.
};

/// Checks that the file has the cluster key, without which the new node would try to form its own
/// cluster. `writes_key` means that the command will add a missing key to the file.
Status CheckKeyOfFile(const config::Cluster& file, const client::Roll& roll, bool writes_key) {
  if (file.cluster_key.empty() && writes_key) {
    return roll.cluster_key.empty()
               ? Status::Unavailable("the cluster has no key yet: try again in a moment")
               : Status::Ok();
  }
  if (file.cluster_key.empty()) {
    return Status::Usage("a new node joins only with a file that has the cluster key: write " +
                         (roll.cluster_key.empty() ? "what `cairn key` prints as `key`"
                                                   : "key = \"" + roll.cluster_key + "\"") +
                         " below [cluster] in " + file.path);
  }
  return roll.cluster_key.empty() || roll.cluster_key == file.cluster_key
             ? Status::Ok()
             : Status::Integrity("the nodes have the cluster key " + roll.cluster_key + ", and " +
                                 file.path +
                                 " has a different one: check its addresses, or correct its `key`");
}

Status CheckFileOfJoiner(client::Client* client) {
  client::Roll roll;
  const Status status = client::AwaitRoll(*client, &roll);
  return status.ok() ? CheckKeyOfFile(client->cluster(), roll, false) : status;
}

Result<config::PlannedEntry> PlanEntryAtHost(client::Client* client,
                                             const client::MemberOrder& order,
                                             const std::string& host) {
  client::Roll roll;
  CAIRN_RETURN_IF_ERROR(client::AwaitRoll(*client, &roll));
  CAIRN_RETURN_IF_ERROR(CheckKeyOfFile(client->cluster(), roll, true));
  const client::MemberState* const state = roll.Find(order.node);
  if (order.kind == MemberKind::kReplace && state != nullptr && state->connected &&
      state->member.address.host != host) {
    return Status::Usage("node " + std::to_string(order.node) + " is still running at " +
                         state->member.address.host +
                         "; stop it first, or add the new machine under a free id");
  }
  return config::PlanNodeEntry(client->cluster(), order.node, host);
}

/// Deletes a key that was created for a rejected request. Returns advice if the key is older.
std::string DiscardPlannedEntry(const config::Cluster& file, const config::PlannedEntry& entry) {
  const std::string path = config::KeyFileOfNode(file, entry.node.id);
  if (entry.has_new_key) {
    ::unlink(path.c_str());
    return "";
  }
  return entry.node.key && file.Find(entry.node.id) == nullptr
             ? ". The key came from " + path + ": delete that file to create a new key"
             : "";
}

/// Sets `entry` if it must be written to the cluster file once the cluster has recorded the change.
Result<client::MemberOrder> MemberOrderOf(client::Client* client, MemberKind kind,
                                          const MemberWords& words,
                                          std::optional<config::PlannedEntry>* entry) {
  CAIRN_RETURN_IF_ERROR(client::CheckMemberId(words.node));
  client::MemberOrder order{.kind = kind,
                            .node = static_cast<NodeId>(words.node),
                            .learner = words.learner,
                            .waits = !words.no_wait};
  if (kind == MemberKind::kPromote || kind == MemberKind::kRemove) {
    return order;
  }
  if (!words.host.empty()) {
    const Result<config::PlannedEntry> planned = PlanEntryAtHost(client, order, words.host);
    CAIRN_RETURN_IF_ERROR(planned.status());
    *entry = planned.value();
    order.address = config::MemberOf(planned->node).address;
    if (!config::MayServeHttp(planned->node, client->cluster())) {
      order.address.http_port = 0;
    }
    if (!config::MayServeEtcd(planned->node, client->cluster())) {
      order.address.etcd_port = 0;
    }
    return order;
  }
  const config::NodeAddress* const listed = client->cluster().Find(order.node);
  if (listed == nullptr) {
    return Status::Usage("the address of node " + std::to_string(order.node) +
                         " comes from the cluster file: write a [[node]] table with id = " +
                         std::to_string(order.node) + " into " + client->cluster().path +
                         (kind == MemberKind::kUpdate ? "" : ", or pass --host HOST"));
  }
  order.address = config::MemberOf(*listed).address;
  CAIRN_RETURN_IF_ERROR(kind == MemberKind::kAdd ? CheckFileOfJoiner(client) : Status::Ok());
  return order;
}

Status WritePlannedEntry(const config::Cluster& file, const config::PlannedEntry& entry,
                         const std::string& cluster_key,
                         const std::function<void(const std::string&)>& report) {
  const config::NodeAddress& node = entry.node;
  Status status = config::WriteNodeEntry(file.path, node,
                                         file.cluster_key.empty() ? cluster_key : file.cluster_key);
  const std::string key_file =
      (entry.has_new_key ? "the new key " : "") + config::KeyFileOfNode(file, node.id);
  if (status.ok()) {
    report("wrote node " + std::to_string(node.id) + " and the cluster key into " + file.path +
           (node.key ? "; its machine needs that file and " + key_file : ""));
  }
  return status;
}

/// Returns the steps that the operator should take once the change is recorded.
std::vector<std::string> MemberAdvice(const client::MemberOrder& order, const client::Roll& roll,
                                      const config::Cluster& file) {
  const std::string id = std::to_string(order.node);
  const client::MemberState* const state = roll.Find(order.node);
  std::vector<std::string> advice;
  const bool needs_start = order.kind == MemberKind::kAdd || order.kind == MemberKind::kReplace;
  if (needs_start && state != nullptr && !state->connected) {
    advice.push_back(
        "start node " + id +
        " with this file and an empty data directory, unless it is running: cairn server " + id +
        " --config " + file.path);
  }
  if (needs_start) {
    advice.emplace_back(
        "copy this file to the other nodes, too, and run `cairn keys reload`: a new node gets "
        "its vote only when every voter has loaded the file's `key`");
  }
  if (order.kind == MemberKind::kRemove && file.Find(order.node) != nullptr) {
    advice.push_back(
        "afterwards, give the nodes the file that `cairn member list --toml` prints, and run "
        "`cairn keys reload`" +
        (file.cluster_key.empty()
             ? ". Do not just delete the entry of node " + id +
                   ": a node that loses its directory also needs the cluster `key` to rejoin"
             : ""));
  }
  return advice;
}

/// Lists the members, as a cluster file if `as_file` is set. Without a majority, lists what the
/// reachable nodes know.
OrderOutcome OrderMemberList(client::Client* client, bool as_file) {
  client::Roll roll;
  OrderOutcome outcome;
  outcome.result = client::ResultOf(client::AwaitRoll(*client, &roll));
  outcome.result.leader = roll.leader;
  outcome.more = RollJson(roll);
  if (!roll.is_known) {
    return outcome;
  }
  // A key that is pinned in the file always wins over the key that a node reports.
  const config::Cluster& file = client->cluster();
  const std::string& key = file.cluster_key.empty() ? roll.cluster_key : file.cluster_key;
  outcome.text = as_file ? config::FormatCluster(file, roll.table, key) : RollText(roll);
  if (as_file) {
    outcome.more["toml"] = outcome.text;
  }
  return outcome;
}

OrderOutcome OrderLead(client::Client* client, NodeId node) {
  const Status known = client->FindNode(node);
  OrderOutcome outcome;
  outcome.result = known.ok() ? client->Manage({.kind = api::ManageCall::Kind::kLead, .node = node})
                              : client::ResultOf(known);
  if (outcome.result.ok()) {
    outcome.result.leader = node;
    outcome.text = outcome.result.value + "\n";
  }
  return outcome;
}

/// Requests the change and waits for it, until `keep_going` returns false. Passes progress and
/// advice to `report`, one message at a time.
OrderOutcome OrderMemberChange(client::Client* client, const MemberVerb& verb,
                               const MemberWords& words,
                               const std::function<void(const std::string&)>& say,
                               const std::function<bool()>& goes_on) {
  std::optional<config::PlannedEntry> entry;
  const Result<client::MemberOrder> order = MemberOrderOf(client, verb.kind, words, &entry);
  if (!order.ok()) {
    return {.result = client::Failed(order.status().code(),
                                     order.status().message() + "; nothing was changed"),
            .more = RollJson({})};
  }
  Status written;
  const auto advise = [&](const client::Roll& roll) {
    if (entry) {
      written = WritePlannedEntry(client->cluster(), *entry, roll.cluster_key, say);
      entry.reset();
    }
    if (!written.ok()) {
      return;
    }
    for (const std::string& sentence : MemberAdvice(order.value(), roll, client->cluster())) {
      say(sentence);
    }
  };
  const auto waits = [&] { return written.ok() && (!goes_on || goes_on()); };
  client::ChangeOutcome done = client::ChangeMembers(
      *client, order.value(), {.progress = say, .recorded = advise, .goes_on = waits});
  if (entry && !done.result.ok() && done.result.code != Code::kUnknownOutcome) {
    done.result.message += DiscardPlannedEntry(client->cluster(), *entry);
  }
  if (!written.ok()) {
    done.result = client::Failed(
        Code::kUnknownOutcome,
        "the cluster has recorded the node, but the cluster file lacks it: " + written.message() +
            "; correct that, and repeat the command");
  }
  OrderOutcome outcome{.result = std::move(done.result), .more = RollJson(done.roll)};
  if (outcome.result.ok()) {
    const std::string line = outcome.result.value + "; " + BearsText(done.roll);
    outcome.text = line + "\n";
    outcome.more["message"] = line;
  }
  return outcome;
}

int RunLead(const Invocation& verb, NodeId node) {
  const char* const name = "member lead";
  const OrderOutcome outcome = OrderLead(verb.client, node);
  if (verb.streams.console != nullptr) {
    return FinishOrder(verb, name, outcome);
  }
  if (!outcome.result.ok()) {
    return Reject(verb, name, Status(outcome.result.code, outcome.result.message));
  }
  *verb.streams.out << (verb.json
                            ? text::Dump({{"ok", true}, {"op", name}, {"leader", node}}) + "\n"
                            : outcome.text);
  return Written(verb.streams, Code::kOk);
}

int RunMemberChange(const Invocation& verb, const MemberVerb& change, const MemberWords& words) {
  const std::string name = std::string("member ") + change.name;
  const auto say = [&](const std::string& sentence) {
    *verb.streams.err << "cairn " << name << ": " << sentence << "\n" << std::flush;
  };
  // Catch the signal, so that it ends the wait with a message on the state of the change.
  if (verb.streams.console == nullptr) {
    CatchEnd();
  }
  return FinishOrder(verb, name, OrderMemberChange(verb.client, change, words, say, [] {
                       return TakeEnd() == 0;
                     }));
}

void AddMemberChange(CLI::App* member, const std::shared_ptr<Context>& context,
                     const MemberVerb& change) {
  auto words = std::make_shared<MemberWords>();
  CLI::App* command = AddVerb(member, context, change.name, change.what, std::make_shared<Words>(),
                              [&change, words](const Invocation& verb, const Words&) {
                                return RunMemberChange(verb, change, *words);
                              });
  command->add_option("N", words->node, "the node's id, 1 to 9")->required()->type_name("");
  if (change.kind == MemberKind::kAdd) {
    command->add_flag("--learner", words->learner,
                      "the node gets all blocks and serves clients, but does not vote");
  }
  if (change.kind == MemberKind::kAdd || change.kind == MemberKind::kReplace) {
    command
        ->add_option("--host", words->host,
                     "the node's machine; writes its entry and the cluster key into the cluster "
                     "file (default: the entry that the file has)")
        ->check(NotEmpty("name the node's machine"))
        ->type_name("HOST");
  }
  if (change.awaits_node) {
    command->add_flag("--no-wait", words->no_wait,
                      "return once the change is accepted, before the node has caught up");
  }
}

}  // namespace

void AddMemberCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  CLI::App* member = app->add_subcommand("member", "List, add, remove and replace nodes");
  member->require_subcommand(1);
  auto as_file = std::make_shared<bool>(false);
  AddVerb(member, context, "list", "Show the members, and how many failures the cluster tolerates",
          std::make_shared<Words>(),
          [as_file](const Invocation& verb, const Words&) {
            return FinishOrder(verb, "member list", OrderMemberList(verb.client, *as_file));
          })
      ->add_flag("--toml", *as_file, "print a cluster file with these members and the cluster key");
  for (const MemberVerb& change : kMemberVerbs) {
    AddMemberChange(member, context, change);
  }
  // N is stored in `other`, because `node` would make the client contact that node first.
  auto words = std::make_shared<Words>();
  CLI::App* lead = AddVerb(
      member, context, "lead", "Transfer the leadership to node N", words,
      [](const Invocation& verb, const Words& given) { return RunLead(verb, given.other); });
  AddNode(lead, "N", &words->other, "the new leader")->required();
}

}  // namespace cairn::cli
