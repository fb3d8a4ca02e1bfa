#pragma once
// Formats the members of a cluster as text and as JSON.

#include <string>
#include <vector>

#include "base/text/json.h"
#include "client/membership_view.h"

namespace cairn::cli {

/// Returns a line on the open membership change or the joining node, or "" if there is neither.
[[nodiscard]] std::string MemberChangeLine(const client::MembershipView& membership);
/// Returns the output of `member list`: a table, the open change and the fault tolerance.
[[nodiscard]] std::string MembershipText(const client::MembershipView& membership);
/// Returns the fields members, open_change, waits and bears; all are null if no node answered. Each
/// member has the fields of json::MemberJson, plus connected, decided, behind and speaks.
[[nodiscard]] text::Json MembershipJson(const client::MembershipView& membership);

/// Lists where the nodes' cluster files differ from the member table, one line per difference.
[[nodiscard]] std::string DifferenceLines(const std::vector<client::NodeReport>& reports);
/// Returns a line for each node that answers but is not a member.
[[nodiscard]] std::string NonMemberLines(const std::vector<client::NodeReport>& others,
                                         const Members& table);

/// Formats a kMembers request for `cairn chain`.
[[nodiscard]] std::string MembersRecordText(const MembersRecord& record);

}  // namespace cairn::cli
