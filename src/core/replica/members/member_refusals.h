#pragma once
// Why a leader does not change the members: each refusal with its reason and the next step.

#include <optional>
#include <string>
#include <vector>

#include "api/answer.h"
#include "api/manage.h"
#include "base/common/members.h"

namespace cairn::replica {

/// "db4:5001".
[[nodiscard]] std::string ClientAddressOf(const MemberAddress& address);

/// Nothing if the table can take the node, or has it already as the call wants it.
[[nodiscard]] std::optional<api::Answer> RefuseToAdd(const Members& table,
                                                     const api::ManageCall& call);
/// Nothing if the call's node may have its address and key.
[[nodiscard]] std::optional<api::Answer> RefuseAddress(const Members& table,
                                                       const api::ManageCall& call);

[[nodiscard]] api::Answer RefuseUnknown(NodeId node);
/// The member has come after the call began.
[[nodiscard]] api::Answer RefuseSuccessor(const Member& member);
[[nodiscard]] api::Answer RefuseLastVoter(NodeId node);
[[nodiscard]] api::Answer RefuseSecondChange(Slot open, const std::string& waits);
[[nodiscard]] api::Answer RefuseBehind(NodeId node, bool linked);
[[nodiscard]] api::Answer RefuseBeforeReadmission(NodeId forgetful);
/// `after` is the table without the node, and `absent` are those of its voters that are not there.
[[nodiscard]] api::Answer RefuseWithoutQuorum(NodeId node, const Members& after,
                                              const std::vector<NodeId>& absent);
/// A quorum needs the node, and nothing shows that the new address and key are right.
[[nodiscard]] api::Answer RefuseUnconfirmedMove(NodeId node, NodeId leader);
[[nodiscard]] api::Answer RefuseWithoutProofs();
[[nodiscard]] api::Answer RefuseWithoutClusterKey(NodeId node, const std::vector<NodeId>& voters);

}  // namespace cairn::replica
