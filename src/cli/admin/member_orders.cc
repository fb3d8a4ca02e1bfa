#include "cli/admin/member_orders.h"

#include <optional>
#include <utility>
#include <vector>

#include "config/add_entry.h"
#include "config/members_file.h"
#include "render/members_text.h"

namespace cairn::cli {
namespace {

using MemberKind = client::MemberOrder::Kind;

/// Without the cluster's key, the new node would try to form a cluster of its own. `writes_key`: the command
/// will add a missing key to the file.
Status CheckFileOfJoiner(client::Client* client, bool writes_key) {
  const config::Cluster& file = client->cluster();
  client::Roll roll;
  if (Status status = client::AwaitRoll(*client, &roll); !status.ok()) {
    return status;
  }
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

/// Sets `entry` if the cluster file needs that entry once the chain has recorded the order.
Result<client::MemberOrder> MemberOrderOf(client::Client* client, MemberKind kind,
                                          const MemberWords& words,
                                          std::optional<config::NodeAddress>* entry) {
  if (Status status = client::CheckMemberId(words.node); !status.ok()) {
    return status;
  }
  client::MemberOrder order{.kind = kind,
                            .node = static_cast<NodeId>(words.node),
                            .learner = words.learner,
                            .waits = !words.no_wait};
  if (kind == MemberKind::kPromote || kind == MemberKind::kRemove) {
    return order;
  }
  if (!words.host.empty()) {
    const Status fits = CheckFileOfJoiner(client, true);
    const Result<config::NodeAddress> planned =
        fits.ok() ? config::PlanNodeEntry(client->cluster(), order.node, words.host) : fits;
    if (!planned.ok()) {
      return planned.status();
    }
    *entry = planned.value();
    order.address = config::MemberOf(planned.value()).address;
    if (!config::MayServeHttp(planned.value(), client->cluster())) {
      order.address.http_port = order.address.etcd_port = 0;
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
  if (Status status = kind == MemberKind::kAdd ? CheckFileOfJoiner(client, false) : Status::Ok();
      !status.ok()) {
    return status;
  }
  return order;
}

Status WritePlannedEntry(const config::Cluster& file, const config::NodeAddress& entry,
                         const std::string& cluster_key,
                         const std::function<void(const std::string&)>& report) {
  Status status = config::WriteNodeEntry(file.path, entry,
                                         file.cluster_key.empty() ? cluster_key : file.cluster_key);
  if (status.ok()) {
    report("wrote node " + std::to_string(entry.id) + " and the cluster key into " + file.path +
           (entry.key ? "; its machine needs that file and " + config::KeyFileOfNode(file, entry.id)
                      : ""));
  }
  return status;
}

/// What a person should do once the table has the order.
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
        "copy this file to the other nodes, too, and run `cairn keys reload`: without the file's "
        "`key`, a node that loses its directory may try to form a new cluster");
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

}  // namespace

OrderOutcome OrderMemberList(client::Client* client, bool as_file) {
  client::Roll roll;
  OrderOutcome outcome;
  outcome.result = client::ResultOf(client::AwaitRoll(*client, &roll));
  outcome.result.leader = roll.leader;
  outcome.more = RollJson(roll);
  if (!roll.is_known) {
    return outcome;
  }
  // A key that the file pins is never traded for what a node says.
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

OrderOutcome OrderMemberChange(client::Client* client, const MemberVerb& verb,
                               const MemberWords& words,
                               const std::function<void(const std::string&)>& say,
                               const std::function<bool()>& goes_on) {
  std::optional<config::NodeAddress> entry;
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

}  // namespace cairn::cli
