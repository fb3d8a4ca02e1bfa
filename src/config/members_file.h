#pragma once
// Translates between the nodes of a cluster file and the members of the chain's table.

#include <string>
#include <string_view>
#include <vector>

#include "base/common/members.h"
#include "config/cluster.h"

namespace cairn::config {

/// The node as a voter of any incarnation.
[[nodiscard]] Member MemberOf(const NodeAddress& node);
/// MemberOf each node of the file, ascending.
[[nodiscard]] std::vector<Member> TableEntriesOf(const Cluster& file);
[[nodiscard]] NodeAddress AddressOf(const Member& member);

/// The ids of the first table's members, ascending, as far as the table remembers them.
[[nodiscard]] std::vector<NodeId> FoundersOf(const Members& members);
/// Whether a member was ever added or removed. An empty directory then needs a file with the cluster key,
/// because the file's nodes no longer give the genesis block.
[[nodiscard]] bool HasChanged(const Members& members);

/// The file's entry of the node, if that takes the place of the table's; else null. An untouched entry is
/// only what the first leader's file said. Another file may name a proxy, a copy of the cluster, or a new key.
[[nodiscard]] const NodeAddress* OverridingEntry(const Members& members, NodeId node,
                                                 const Cluster& file);

/// The members, ascending. The file adds what the table lacks: certificates, URLs, and keys that were
/// given later. A member whose address neither of them has is left out.
[[nodiscard]] std::vector<NodeAddress> NodesOf(const Members& members, const Cluster& file);

/// Returns the text as a TOML string, in quotes.
[[nodiscard]] std::string TomlString(std::string_view text);
/// Returns the TOML line that sets `name` to this text.
[[nodiscard]] std::string TextLine(const std::string& name, std::string_view text);
/// Returns a line for each of the caller's lists of prefixes. They are sorted, so equal rights give equal text.
[[nodiscard]] std::string PrefixLines(api::Caller caller);
/// Returns kUsage if a command names another role or other prefixes than the client has. Empty: not named.
[[nodiscard]] Status CheckSameRights(const Cluster& file, const api::Caller& caller,
                                     const std::string& role, const std::string& prefix_lines);
/// Returns false if LoadCluster would refuse the node's http_port, for lack of a key or a certificate.
[[nodiscard]] bool MayServeHttp(const NodeAddress& node, const Cluster& file);
/// Like MayServeHttp for etcd_port, but also true if the file already has an unprotected etcd_port. `insecure`
/// alone is not enough: a command must not open the first such port for the user.
[[nodiscard]] bool MayServeEtcd(const NodeAddress& node, const Cluster& file);
/// Returns the node's [[node]] table for this file. Ports that it may not serve become comments.
[[nodiscard]] std::string FormatNode(const NodeAddress& node, const Cluster& file);

/// Returns a digest of all [[client]] tables that does not depend on their order or layout.
[[nodiscard]] Hash DigestOfClients(const Cluster& file);
/// Returns one rule for each [[client]] table, and one for `plain_links` if that is set.
[[nodiscard]] api::AccessRules AccessRulesOf(const Cluster& file);

/// Returns a warning about the first prefix that contains `*`, or an empty string.
[[nodiscard]] std::string WildcardWarning(const std::vector<Client>& clients);

/// The text of a cluster file that names these members and has the settings and clients of `file`. Programs
/// that know no table read it, too. `cluster_key` may be empty.
[[nodiscard]] std::string FormatCluster(const Cluster& file, const Members& members,
                                        const std::string& cluster_key);

}  // namespace cairn::config
