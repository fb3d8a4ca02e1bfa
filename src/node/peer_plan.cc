#include "node/peer_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "config/members_file.h"

namespace cairn::node {
namespace {

using MaybeKey = std::optional<keys::PublicKey>;

// The printed file contains the cluster key, which a file edited by hand may lack.
constexpr std::string_view kRenewFileAdvice =
    "replace the file by what `cairn member list --toml` prints, and run `cairn keys reload`";

MaybeKey LinkKeyOf(const Member& member) { return config::ToNodeAddress(member).key; }

MaybeKey UnlessRetired(const Members& members, const MaybeKey& key) {
  return key && members.IsRetiredKey(key->bytes) ? std::nullopt : key;
}

/// Returns the contact, or the file's entry for it if that has priority.
Member EntryInUse(const Members& members, const Member& contact, const config::Cluster& file) {
  const config::NodeAddress* const own = config::OverridingEntry(members, contact.id, file);
  return own != nullptr ? config::ToMember(*own) : contact;
}

std::vector<net::FormerPeer> CollectFormerPeers(const Members& members,
                                                const config::Cluster& file) {
  std::vector<net::FormerPeer> peers;
  for (const FormerMember& former : members.former) {
    const Member& member = former.member;
    if (&former == members.LeavingVoter()) {
      continue;
    }
    MaybeKey key = LinkKeyOf(member);
    if (const config::NodeAddress* listed = file.Find(member.id); !key && listed != nullptr) {
      key = listed->key;  // The cluster got its keys after this entry was written.
    }
    const bool is_refused = members.FindRemoval(member.id, member.incarnation) != nullptr;
    peers.push_back({.address = {member.id, member.address.host, member.address.peer_port, key},
                     .incarnation = is_refused ? member.incarnation : 0,
                     .until = former.end_slot,
                     .removed = former.removed});
  }
  return peers;
}

std::string FormatMemberAddress(const MemberAddress& address) {
  std::string text = fmt::format("{} (client_port {}, peer_port {}", address.host,
                                 address.client_port, address.peer_port);
  if (address.http_port != 0) {
    text += fmt::format(", http_port {}", address.http_port);
  }
  if (address.etcd_port != 0) {
    text += fmt::format(", etcd_port {}", address.etcd_port);
  }
  if (!address.name.empty()) {
    text += ", name " + address.name;
  }
  return text + ")";
}

void CompareEntry(const Members& members, const Member& member, const Member& listed, NodeId self,
                  std::vector<std::string>* messages) {
  const NodeId id = member.id;
  // Nodes learn the others' addresses from the chain, so only a node's own entry must be current.
  const std::string advice =
      id == self ? fmt::format("`cairn member update {}` with its file records that", id)
                 : fmt::format("if the file is out of date, {}", kRenewFileAdvice);
  const std::string file_address = FormatMemberAddress(listed.address);
  if (const std::string chain_address = FormatMemberAddress(member.address);
      id == self && file_address != chain_address) {
    messages->push_back(fmt::format("node {} runs at {}, and the chain knows it at {}: {}", id,
                                    file_address, chain_address, advice));
  }
  const LinkKey& key = listed.address.key;
  if (key == member.address.key || key == LinkKey{} || (id != self && members.IsRetiredKey(key))) {
    return;
  }
  messages->push_back(
      members.IsRetiredKey(key)
          ? fmt::format(
                "the cluster file has a key of node {} that the chain has retired, and that "
                "no node admits: `cairn member list --toml` prints the present one",
                id)
      : member.address.key == LinkKey{}
          ? fmt::format(
                "the chain has no key of node {}: `cairn member update {}` records the file's", id,
                id)
          : fmt::format("the cluster file has another key of node {} than the chain{}: {}", id,
                        members.HasOriginalEntry(id) ? "" : ", and both are admitted", advice));
}

std::size_t CountListedVoters(const Members& members, const config::Cluster& file) {
  return static_cast<std::size_t>(std::ranges::count_if(
      file.nodes, [&](const config::NodeAddress& node) { return members.HasVoter(node.id); }));
}

}  // namespace

bool PreventsRejoining(const Members& members, const config::Cluster& file) {
  return file.cluster_key.empty() && config::HasMembershipChanged(members) &&
         config::ParametersOf(file).nodes != config::InitialMemberIds(members);
}

Status CheckFormsNoSecondCluster(const Members& members, const config::Cluster& file, NodeId self) {
  const std::size_t named = CountListedVoters(members, file);
  if (!file.cluster_key.empty() || !config::HasMembershipChanged(members) ||
      !members.HasVoter(self) || named >= QuorumOf(members.CountVoters())) {
    return Status::Ok();
  }
  return Status::Usage(fmt::format(
      "{} has no cluster key and names only {} of the {} voters, so node {} could form a second "
      "cluster after a disk loss: replace the file by what `cairn member list --toml` prints, or "
      "write the cluster key into it as `key` below [cluster]",
      file.path, named, members.CountVoters(), self));
}

bool IsListedInTable(const Members& members, NodeId self, Incarnation incarnation) {
  const Member* const own = members.Find(self);
  return members.IsVoter(self, incarnation) || members.FindRemoval(self, incarnation) != nullptr ||
         (own != nullptr && own->role == MemberRole::kLearner);
}

PeerPlan PlanPeers(const replica::Contacts& contacts, const config::Cluster& file, NodeId self,
                   Incarnation incarnation) {
  const Members& members = contacts.members;
  const bool retires = IsListedInTable(members, self, incarnation);
  const auto usable = [&](const MaybeKey& key) {
    return retires ? UnlessRetired(members, key) : key;
  };
  PeerPlan plan;
  // These go last, so that a key in the table always identifies the node that the table gives it.
  std::vector<net::PeerAddress> from_file;
  for (const Member& contact : contacts.peers) {
    const Member peer = EntryInUse(members, contact, file);
    const config::NodeAddress* const listed = file.Find(peer.id);
    const MaybeKey key = usable(LinkKeyOf(peer));
    const MaybeKey listed_key = listed == nullptr ? std::nullopt : usable(listed->key);
    if (!key && !listed_key && file.has_keys() && members.IsReserved(peer.id)) {
      continue;  // Whoever answers at that address can't prove that it is the node.
    }
    const net::PeerAddress first{peer.id, peer.address.host, peer.address.peer_port,
                                 key ? key : listed_key};
    (key || !listed_key ? plan.peers : from_file).push_back(first);
    if (listed != nullptr) {
      const net::PeerAddress second{peer.id, listed->host, listed->peer_port,
                                    listed_key ? listed_key : key};
      if (second != first) {
        from_file.push_back(second);
      }
    }
  }
  for (const config::NodeAddress& node : file.nodes) {
    if (node.id != self && std::ranges::count(contacts.peers, node.id, &Member::id) == 0 &&
        usable(node.key) == node.key) {
      from_file.push_back({node.id, "", 0, node.key});
    }
  }
  plan.peers.insert(plan.peers.end(), from_file.begin(), from_file.end());
  for (const Member& peer : contacts.updated) {
    const config::NodeAddress* const listed = file.Find(peer.id);
    const MaybeKey key = LinkKeyOf(peer);
    const net::PeerAddress address{peer.id, peer.address.host, peer.address.peer_port,
                                   usable(key || listed == nullptr ? key : listed->key)};
    if (std::ranges::count(plan.peers, address) == 0) {
      plan.peers.push_back(address);
    }
  }
  if (retires) {
    plan.former = CollectFormerPeers(members, file);
  }
  return plan;
}

std::map<keys::PublicKey, NodeId> CollectNodeKeys(const Members& members,
                                                  const config::Cluster& file) {
  std::map<keys::PublicKey, NodeId> owners;
  if (!file.has_keys()) {
    return owners;
  }
  const auto add = [&](const MaybeKey& key, NodeId id) {
    if (key && !members.IsRetiredKey(key->bytes)) {
      owners.emplace(*key, id);
    }
  };
  for (const Member& member : members.entries) {
    add(LinkKeyOf(EntryInUse(members, member, file)), member.id);
  }
  for (const config::NodeAddress& node : file.nodes) {
    add(node.key, node.id);
  }
  return owners;
}

std::vector<std::string> DescribeFileDifferences(const Members& members,
                                                 const config::Cluster& file, NodeId self) {
  std::vector<std::string> messages;
  for (NodeId id = 1; id <= kMaxNodes && members.changed_slot != 0; ++id) {
    const Member* const member = members.Find(id);
    const config::NodeAddress* const listed = file.Find(id);
    const FormerMember* const removal = members.FindRemoval(id);
    if (member != nullptr && listed != nullptr) {
      CompareEntry(members, *member, config::ToMember(*listed), self, &messages);
    } else if (listed != nullptr && removal == nullptr) {
      messages.push_back(fmt::format(
          "node {} is in the cluster file, but is not a member: `cairn member add {}` makes it one",
          id, id));
    }
  }
  if (members.changed_slot != 0 &&
      CountListedVoters(members, file) < QuorumOf(members.CountVoters())) {
    messages.push_back(fmt::format(
        "the cluster file names no majority of the voters, so this node may not find them after a "
        "disk loss: {}",
        kRenewFileAdvice));
  }
  if (PreventsRejoining(members, file)) {
    messages.push_back(fmt::format(
        "the cluster file had no cluster key when this node read it, so the node can't rejoin if "
        "it loses its data directory: {}",
        kRenewFileAdvice));
  }
  return messages;
}

}  // namespace cairn::node
