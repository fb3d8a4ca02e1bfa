#pragma once
// Converts between a cluster file's nodes and the chain's member table (base/common/members.h).
// Also formats cluster files, and compares and summarizes the rights of their clients.

#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "base/common/members.h"
#include "config/cluster.h"

namespace cairn::config {

/// Returns the node as a voter with any incarnation.
[[nodiscard]] Member ToMember(const NodeAddress& node);
/// Converts all nodes of the file, in ascending order of id.
[[nodiscard]] std::vector<Member> ToMemberEntries(const Cluster& file);
[[nodiscard]] NodeAddress ToNodeAddress(const Member& member);

/// Returns the ids in the first table, in ascending order, as far as `members` remembers them.
[[nodiscard]] std::vector<NodeId> InitialMemberIds(const Members& members);
/// Returns true if a member was ever added or removed. A node with an empty directory then needs
/// the cluster key in its file, because the file's nodes no longer determine the genesis block.
[[nodiscard]] bool HasMembershipChanged(const Members& members);

/// Returns the file's entry for the node if the table still has the node's original address and
/// key, otherwise null. These came from the first leader's file, so this file overrides them: it
/// may name a proxy, a copy of the cluster or a new key.
[[nodiscard]] const NodeAddress* OverridingEntry(const Members& members, NodeId node,
                                                 const Cluster& file);

/// Returns the members in ascending order, completed from the file with certificates, URLs and keys
/// that were added later. Omits members for which neither source has an address.
[[nodiscard]] std::vector<NodeAddress> ResolveNodes(const Members& members, const Cluster& file);

/// Returns the text as a TOML string, in quotes.
[[nodiscard]] std::string TomlString(std::string_view text);
[[nodiscard]] std::string TomlList(const std::vector<std::string>& texts);
/// Returns the TOML line that sets `name` to this text.
[[nodiscard]] std::string TomlLine(const std::string& name, std::string_view text);
[[nodiscard]] std::vector<std::string> PinsToHex(const std::vector<Hash>& pins);
/// Returns a new [[client]] table, which accepts only the certificates with these `pins`. An empty
/// `role` means a writer. `lines` are further settings.
[[nodiscard]] std::string FormatNewClient(const std::string& name, const std::string& role,
                                          const std::string& lines,
                                          const std::vector<Hash>& pins = {});
/// Returns a TOML line for each prefix list. Prefixes are sorted, so equal rights give equal text.
[[nodiscard]] std::string PrefixLines(api::FileClient caller);
/// Returns kUsage if `role` or `prefix_lines` is not empty and differs from what the client has.
[[nodiscard]] Status CheckSameRights(const Cluster& file, const api::FileClient& caller,
                                     const std::string& role, const std::string& prefix_lines);
/// Returns false if LoadCluster would reject the node's http_port for lack of a key or certificate.
[[nodiscard]] bool MayServeHttp(const NodeAddress& node, const Cluster& file);
/// Like MayServeHttp for etcd_port, but also true if the file already has an unprotected etcd_port.
/// `insecure` alone is not enough: a command must not open the first such port for the user.
[[nodiscard]] bool MayServeEtcd(const NodeAddress& node, const Cluster& file);
/// Returns the node's [[node]] table for this file. Ports that it may not serve are commented out.
[[nodiscard]] std::string FormatNode(const NodeAddress& node, const Cluster& file);

/// Returns a digest of all [[client]] tables that does not depend on their order or layout.
[[nodiscard]] Hash ClientsDigest(const Cluster& file);
/// Returns one rule for each [[client]] table, and one for `plain_links` if that is set.
[[nodiscard]] api::AccessRules BuildAccessRules(const Cluster& file);

/// Returns a warning about the first prefix that contains `*`, or an empty string.
[[nodiscard]] std::string WildcardWarning(const std::vector<Client>& clients);

/// Returns the text of a cluster file with these members and the settings and clients of `file`.
/// Releases without member tables can read it too. `cluster_key` may be empty.
[[nodiscard]] std::string FormatCluster(const Cluster& file, const Members& members,
                                        const std::string& cluster_key);

}  // namespace cairn::config
