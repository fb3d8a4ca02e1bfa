#pragma once
// Joins the chain's table of members with a node's cluster file (M5): whom the node dials, whose keys it
// admits, and where the two differ. The table comes first. The file adds its addresses, so that a cluster
// can move while it is down, and its keys, unless the table has retired them. For a member that no command
// has added or updated, only the file counts (config::OverridingEntry). An undecided update comes last.

#include <map>
#include <string>
#include <vector>

#include "config/cluster.h"
#include "core/replica/members/contacts.h"
#include "net/peers/former_peer.h"

namespace cairn::node {

/// The arguments of PeerNetwork::SetPeers.
struct PeerPlan {
  std::vector<net::PeerAddress> peers = {};
  std::vector<net::FormerPeer> former = {};
};

/// Whether the table names this life of the node as a voter, as a learner, or as removed. If not, the node
/// catches up, and the table may be one of the past.
[[nodiscard]] bool HasItsPlace(const Members& members, NodeId self, Incarnation incarnation);

/// The file's nodes that are no contacts are admitted and not dialled: the table may not name them yet.
/// Without HasItsPlace no key counts as retired, because a later table may name it again.
[[nodiscard]] PeerPlan PlanPeers(const replica::Contacts& contacts, const config::Cluster& file,
                                 NodeId self, Incarnation incarnation);

/// The keys with which nodes may connect as clients.
[[nodiscard]] std::map<keys::PublicKey, NodeId> NodeKeysOf(const Members& members,
                                                           const config::Cluster& file);

/// Whether an empty directory with this file would get another genesis block than the cluster's.
[[nodiscard]] bool PreventsRejoining(const Members& members, const config::Cluster& file);

/// Returns kUsage if the file has no cluster key and names only a minority of the voters. After a disk loss,
/// its nodes would form a second cluster beside the running one.
[[nodiscard]] Status CheckFormsNoSecondCluster(const Members& members, const config::Cluster& file,
                                               NodeId self);

/// A sentence for each difference, with what to do; none while the chain has no table.
[[nodiscard]] std::vector<std::string> DifferencesOf(const Members& members,
                                                     const config::Cluster& file, NodeId self);

}  // namespace cairn::node
