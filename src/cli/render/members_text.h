#pragma once
// The members of a cluster, as text for people and as JSON.

#include <string>
#include <vector>

#include "base/text/json.h"
#include "client/roll.h"

namespace cairn::cli {

/// "3 voters bear 1 failure", without a newline. Voters that do not count now are named.
[[nodiscard]] std::string BearsText(const client::Roll& roll);
/// A line on the open change or the joining node; empty if there is neither.
[[nodiscard]] std::string ChangeLine(const client::Roll& roll);
/// What `member list` prints: a table, the open change, and the failures that the cluster bears.
[[nodiscard]] std::string RollText(const client::Roll& roll);
/// Fields: members open_change waits bears; all are null if no node has answered. A member has the fields
/// of json::MemberJson, and connected decided behind speaks.
[[nodiscard]] text::Json RollJson(const client::Roll& roll);

/// Where the nodes' cluster files differ from the table. Nodes that say the same share a line.
[[nodiscard]] std::string DifferenceLines(const std::vector<client::NodeReport>& reports);
/// A line for each node that answers and is no member.
[[nodiscard]] std::string NonMemberLines(const std::vector<client::NodeReport>& others,
                                         const Members& table);

/// A kMembers, as `chain` shows it.
[[nodiscard]] std::string MembersRecordText(const MembersRecord& record);

}  // namespace cairn::cli
