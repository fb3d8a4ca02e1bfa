#include "node/settings.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "api/manage.h"
#include "base/common/return_if_error.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "config/listen.h"
#include "config/members_file.h"
#include "node/node_options.h"
#include "node/peer_plan.h"

namespace cairn::node {
namespace {

auto NodeEndpoint(const config::NodeAddress& node) {
  return std::tuple(node.id, node.host, node.client_port, node.peer_port);
}

/// Returns the names of this node's changed settings that take effect only after a restart.
std::vector<std::string> SettingsNeedingRestart(const config::Cluster& running,
                                                const config::Cluster& file, NodeId self) {
  const config::NodeAddress& node = *running.Find(self);
  const config::NodeAddress& wanted = *file.Find(self);
  std::vector<std::string> names;
  for (const auto& [name, same] :
       {std::pair("http_port", node.http_port == wanted.http_port),
        std::pair("etcd_port", node.etcd_port == wanted.etcd_port),
        std::pair("http_urls", node.http_urls == wanted.http_urls),
        std::pair("the use of TLS", node.tls.enabled() == wanted.tls.enabled()),
        std::pair("allow_faults", running.allow_faults == file.allow_faults),
        std::pair("etcd_progress_seconds",
                  running.etcd_progress_seconds == file.etcd_progress_seconds)}) {
    if (!same) {
      names.emplace_back(name);
    }
  }
  return names;
}

}  // namespace

Settings::Settings(config::Cluster cluster, const DurableState* durable, net::PeerNetwork* peers,
                   ports::ClientPort* port, replica::Replica* replica,
                   CertificateMonitor* certificates)
    : cluster_(std::move(cluster)),
      clients_digest_(config::ClientsDigest(cluster_)),
      durable_(durable),
      peers_(peers),
      port_(port),
      replica_(replica),
      certificates_(certificates) {}

void Settings::ApplyContacts(bool new_clients) {
  const replica::Contacts& contacts = replica_->contacts();
  contacts_version_ = contacts.generation;
  replica_->SetLacksClusterKey(LacksClusterKey());
  PeerPlan plan = PlanPeers(contacts, cluster_, identity().node, identity().incarnation);
  peers_->SetPeers(std::move(plan.peers), std::move(plan.former));
  // Setting the callers ends the web page's streams, so do it only if they may have changed.
  auto node_keys = CollectNodeKeys(contacts.members, cluster_);
  if (new_clients || node_keys != node_keys_) {
    node_keys_ = std::move(node_keys);
    replica_->SetFileAccess(MakeFileAccess(cluster_, replica_->members()));
    port_->SetCallers(replica_->callers());
  }
  WarnIfMoved();
}

void Settings::WarnIfMoved() {
  const NodeId self = identity().node;
  const Members& members = replica_->members();
  const Member* const own = members.Find(self);
  const bool elsewhere =
      own != nullptr && members.changed_slot != 0 &&
      IsListedInTable(members, self, identity().incarnation) &&
      NodeEndpoint(config::ToNodeAddress(*own)) != NodeEndpoint(*cluster_.Find(self));
  if (!std::exchange(has_moved_, elsewhere) && elsewhere) {
    spdlog::warn(
        "runs at another address than the chain knows ({}, client_port {}, peer_port {}): only a "
        "cluster file with the new address reaches it, until `cairn member update {}` records it",
        own->address.host, own->address.client_port, own->address.peer_port, self);
  }
}

void Settings::AddToReport(api::StatusReport* report) const {
  report->listens = config::ToMember(*cluster_.Find(identity().node)).address;
  if (cluster_.own != nullptr) {
    // Report the key in use: after a reload, the file may list the node's next key.
    report->listens.key = cluster_.own->link.public_key.bytes;
  }
  report->clients = clients_digest_;
  report->differences = DescribeFileDifferences(replica_->members(), cluster_, identity().node);
  if (HasWrongKey(cluster_)) {
    report->differences.push_back(
        "the cluster file has the cluster key " + cluster_.cluster_key +
        ", and this node's blocks have " + replica_->heads().origin() +
        ": correct the file, or stop the node if it is in the wrong cluster");
  }
  if (const std::vector<std::string>& clashes = replica_->callers()->clashes(); !clashes.empty()) {
    report->AddNote(api::NoteCode::kUserClash,
                    fmt::format("node {} ignores the user {}, because its cluster file has the "
                                "same name, key or token: "
                                "remove that [[client]] table, or run `cairn user remove`",
                                identity().node, text::Quote(clashes.front())));
  }
  const Members& members = replica_->members();
  const auto joining = std::ranges::find(members.entries, MemberRole::kJoining, &Member::role);
  if (joining != members.entries.end() && members.HasVoter(identity().node) && LacksClusterKey()) {
    report->AddNote(api::NoteCode::kNoClusterKey,
                    fmt::format("node {} gets no vote while the cluster file of node {} lacks the "
                                "cluster key: {}",
                                joining->id, identity().node, api::kClusterKeyAdvice));
  }
}

bool Settings::HasWrongKey(const config::Cluster& cluster) const {
  const std::string& chain_key = replica_->heads().origin();
  return !cluster.cluster_key.empty() && !chain_key.empty() && cluster.cluster_key != chain_key;
}

Status Settings::CheckClusterKey(const config::Cluster& cluster) const {
  const Members& members = replica_->members();
  const auto is_unsafe = [&](const config::Cluster& file) {
    return HasWrongKey(file) || PreventsRejoining(members, file) ||
           !CheckFormsNoSecondCluster(members, file, identity().node).ok();
  };
  // A node that already runs with such a file must still be able to revoke a client.
  return is_unsafe(cluster) && !is_unsafe(cluster_)
             ? Status::Usage(fmt::format(
                   "without the cluster key, node {} could not rejoin after a disk loss: write key "
                   "= \"{}\" below [cluster] in {}; nothing was reloaded",
                   identity().node, replica_->heads().origin(), cluster.path))
             : Status::Ok();
}

Status Settings::CheckNoNewClash(const config::Cluster& cluster) const {
  const access::CallerTable& current = *replica_->callers();
  const access::CallerTable next(MakeFileAccess(cluster, replica_->members()), current.users(),
                                 current.startup(), 0);
  for (const std::string& name : next.clashes()) {
    if (std::ranges::count(current.clashes(), name) == 0) {
      return Status::Usage(
          cluster.path + " gives a client the name, key or token of the user " + text::Quote(name) +
          ": change that table, or run `cairn user remove` first; nothing was reloaded");
    }
  }
  return Status::Ok();
}

std::vector<std::string> Settings::FindStillCertified(const config::Cluster& cluster) const {
  const access::CallerTable next(MakeFileAccess(cluster, replica_->members()),
                                 replica_->callers()->users(), access::Startup::kDone, 0);
  std::vector<std::string> names;
  for (const std::string& name : earlier_clients_) {
    const api::CallerPtr successor = next.ForCertificate(name, {});
    if (successor != nullptr && successor->users_revision != 0 &&
        next.users().FindUser(name) == nullptr) {
      names.push_back(name);
    }
  }
  return names;
}

Result<api::FaultDone> Settings::Reload() {
  for (const config::Client& client : cluster_.clients) {
    earlier_clients_.insert(client.caller.name);
  }
  const Result<config::Cluster> cluster = config::LoadCluster(cluster_.path);
  const std::vector<std::string> still_certified =
      cluster.ok() ? FindStillCertified(cluster.value()) : std::vector<std::string>();
  const Result<std::string> done =
      cluster.ok() ? ApplyFile(cluster.value()) : Result<std::string>(cluster.status());
  if (!done.ok()) {
    spdlog::error("the old keys and clients stay: {}", done.status().message());
    return done.status();
  }
  if (!still_certified.empty()) {
    std::string message = done.value();
    for (const std::string& name : still_certified) {
      message += fmt::format(
          "; a certificate of {0} now has the rights of {1}: run `cairn user remove {0}`",
          text::Quote(name, name.size()), api::kAnyCertificate);
    }
    spdlog::warn(message);
    return Status::Other(message);
  }
  // The keys are applied anyway, so that a pending restart never delays a revocation.
  if (const auto names = SettingsNeedingRestart(cluster_, cluster.value(), identity().node);
      !names.empty()) {
    const std::string message =
        done.value() + "; restart this node to apply the change to " + text::JoinWords(names);
    spdlog::warn(message);
    return Status(Code::kConditionFailed, message);
  }
  spdlog::info(done.value());
  return api::FaultDone{done.value(), config::BuildAccessRules(cluster_)};
}

Status Settings::CheckChanges(const config::Cluster& cluster) const {
  const NodeId self = identity().node;
  const config::NodeAddress* const own = cluster.Find(self);
  if (own == nullptr) {
    return Status::Usage("node " + std::to_string(self) + " is no longer in " + cluster.path +
                         ": put it back, or stop it if it was removed; nothing was reloaded");
  }
  if (NodeEndpoint(*own) != NodeEndpoint(*cluster_.Find(self)) || cluster.name != cluster_.name ||
      cluster.has_keys() != cluster_.has_keys()) {
    return Status::Usage("the name, this node's address or the use of keys has changed in " +
                         cluster.path +
                         ": restart this node to apply the change; nothing was reloaded");
  }
  if (cluster.insecure != cluster_.insecure && config::AcceptsPlainLinks(cluster)) {
    return Status::Usage("`insecure` has changed in " + cluster.path +
                         ": restart this node to apply the change; nothing was reloaded");
  }
  const Members& members = replica_->members();
  for (const Member& member : members.entries) {
    if (members.changed_slot == 0 && cluster.Find(member.id) == nullptr &&
        cluster_.Find(member.id) != nullptr) {
      return Status::Usage(
          "node " + std::to_string(member.id) + " is no longer in " + cluster.path +
          ", and the chain has no address of it: put it back. After `cairn upgrade`, `cairn member "
          "remove` takes a node out; nothing was reloaded");
    }
  }
  CAIRN_RETURN_IF_ERROR(CheckClusterKey(cluster));
  CAIRN_RETURN_IF_ERROR(CheckNoNewClash(cluster));
  return config::CheckListen(cluster, self, cluster_.listen);
}

bool Settings::ApplyNodes(const config::Cluster& cluster) {
  const NodeId self = identity().node;
  const bool moved =
      !std::ranges::equal(cluster.nodes, cluster_.nodes, {}, NodeEndpoint, NodeEndpoint);
  std::vector<config::NodeAddress> nodes = cluster.nodes;
  config::NodeAddress& own = *std::ranges::find(nodes, self, &config::NodeAddress::id);
  own = *cluster_.Find(self);  // Keep the settings that this node runs with.
  own.key = cluster.Find(self)->key;
  cluster_.nodes = std::move(nodes);
  cluster_.clients = cluster.clients;
  cluster_.require_client_certificate = cluster.require_client_certificate;
  clients_digest_ = config::ClientsDigest(cluster_);
  cluster_.cluster_key = cluster.cluster_key;
  cluster_.plain_links = cluster.plain_links;
  replica_->SetListed(config::ToMemberEntries(cluster_));
  ApplyContacts(cluster_.has_keys());
  peers_->SetPlainLinks(cluster_.plain_links);
  return moved;
}

Result<std::string> Settings::ApplyFile(const config::Cluster& cluster) {
  CAIRN_RETURN_IF_ERROR(CheckChanges(cluster));
  const NodeId self = identity().node;
  const config::NodeAddress& file = *cluster.Find(self);
  std::string details;
  if (certificates_->has_tls() && file.tls.enabled()) {
    // No step after this one can fail.
    if (const Status used = certificates_->Reload(file.tls); !used.ok()) {
      return Status::Usage(used.message() + "; nothing was reloaded: correct it, and reload again");
    }
    details = "; loaded the certificate " + file.tls.certificate;
    if (!file.tls.client_ca.empty()) {
      details += "; client certificates are verified against " + file.tls.client_ca;
    }
  }
  if (const std::string warning = config::WildcardWarning(cluster.clients); !warning.empty()) {
    details += "; warning: " + warning;
  }
  if (ApplyNodes(cluster)) {
    details += "; updated the addresses of the other nodes";
  }
  for (const std::string& difference :
       DescribeFileDifferences(replica_->members(), cluster_, self)) {
    details += "; " + difference;
  }
  if (!cluster.has_keys()) {
    return "reloaded " + cluster.path + ", which has no keys or clients" + details;
  }
  return "reloaded " + text::Plural(cluster_.nodes.size(), "node key") + " and " +
         text::Plural(cluster_.clients.size(), "client") + " from " + cluster_.path +
         (cluster_.plain_links ? "; clients without a key still have full access (plain_links)"
                               : "") +
         details;
}

}  // namespace cairn::node
