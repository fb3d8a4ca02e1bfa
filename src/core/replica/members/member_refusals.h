#pragma once
// Builds the answers with which a leader refuses a membership change. Each gives the reason and the
// operator's next step.

#include <optional>
#include <string>
#include <vector>

#include "api/answer.h"
#include "api/manage.h"
#include "base/common/members.h"

namespace cairn::replica {

/// Formats the host and the client port, such as "db4:5001".
[[nodiscard]] std::string ClientAddressOf(const MemberAddress& address);

/// Returns a refusal, or nullopt if the node can be added or was already added as requested.
[[nodiscard]] std::optional<api::Answer> ValidateAdd(const Members& table,
                                                     const api::ManageCall& call);
/// Returns a refusal, or nullopt if the call's node may use the requested address and key.
[[nodiscard]] std::optional<api::Answer> ValidateAddress(const Members& table,
                                                         const api::ManageCall& call);

[[nodiscard]] api::Answer RefuseUnknown(NodeId node);
/// Refuses to remove a member that was added after the command began.
[[nodiscard]] api::Answer RefuseNewerMember(const Member& member);
[[nodiscard]] api::Answer RefuseLastVoter(NodeId node);
[[nodiscard]] api::Answer RefuseSecondChange(Slot open_slot, const std::string& awaited);
[[nodiscard]] api::Answer RefuseBehind(NodeId node, bool is_connected);
[[nodiscard]] api::Answer RefuseBeforeReadmission(NodeId node);
/// `after` is the table without the node, and `absent` lists its unavailable voters.
[[nodiscard]] api::Answer RefuseWithoutQuorum(NodeId node, const Members& after,
                                              const std::vector<NodeId>& absent);
/// Refuses to move a node that the quorum needs when nothing confirms its new address and key.
[[nodiscard]] api::Answer RefuseUnconfirmedMove(NodeId node, NodeId leader);
[[nodiscard]] api::Answer RefuseWithoutProofs();
[[nodiscard]] api::Answer RefuseWithoutClusterKey(NodeId node, const std::vector<NodeId>& voters);

}  // namespace cairn::replica
