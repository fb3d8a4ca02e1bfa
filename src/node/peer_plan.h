#pragma once
// Merges the chain's table of members with the node's cluster file (rule M5), to decide which
// addresses the node dials and which keys it accepts, and to report where the two differ.
//
// The table has priority. The file adds its addresses, so that a cluster can move while it is down,
// and its keys, unless the table has retired them. For a member that no command has added or
// updated, only the file counts (config::OverridingEntry). An undecided update has lowest priority.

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

/// Returns true if the table lists this incarnation as a voter or as removed, or the node as a
/// learner. Otherwise the node is still catching up, and the table may be out of date.
[[nodiscard]] bool IsListedInTable(const Members& members, NodeId self, Incarnation incarnation);

/// Nodes that are in the file but not in `contacts` are accepted but not dialed, because the table
/// may not list them yet. Unless IsListedInTable, no key counts as retired, because a later table
/// may list it again.
[[nodiscard]] PeerPlan PlanPeers(const replica::Contacts& contacts, const config::Cluster& file,
                                 NodeId self, Incarnation incarnation);

/// Returns the keys with which nodes may connect as clients.
[[nodiscard]] std::map<keys::PublicKey, NodeId> CollectNodeKeys(const Members& members,
                                                                const config::Cluster& file);

/// Returns true if an empty directory with this file would get a different genesis block.
[[nodiscard]] bool PreventsRejoining(const Members& members, const config::Cluster& file);

/// Returns kUsage if the file has no cluster key and lists only a minority of the voters. After a
/// disk loss, its nodes would form a second cluster beside the running one.
[[nodiscard]] Status CheckFormsNoSecondCluster(const Members& members, const config::Cluster& file,
                                               NodeId self);

/// Describes each difference between file and table, with advice. Empty while there is no table.
[[nodiscard]] std::vector<std::string> DescribeFileDifferences(const Members& members,
                                                               const config::Cluster& file,
                                                               NodeId self);

}  // namespace cairn::node
