#pragma once
// Converts between the stable public types of cairn/client.h and the internal types.

#include "api/transaction.h"
#include "client/cairn/client.h"
#include "client/membership_view.h"

namespace cairn {

[[nodiscard]] Code ToInternalCode(Client::Outcome outcome);
[[nodiscard]] Client::Reply ToPublicReply(client::OperationResult result);
[[nodiscard]] Client::Reply ToPublicReply(const Status& status);
[[nodiscard]] client::Operation ToInternalOperation(Client::Operation operation);
[[nodiscard]] Client::Entry ToPublicEntry(const api::Entry& entry);
[[nodiscard]] api::Transaction ToInternalTransaction(const Client::Transaction& transaction);
[[nodiscard]] Client::NodeStatus ToPublicStatus(const client::NodeReport& report);
[[nodiscard]] Client::Membership ToPublicMembership(const client::MembershipView& view);
/// Returns kUsage if the key is malformed or the host name is too long.
[[nodiscard]] Result<MemberAddress> ToInternalAddress(const Client::NodeAddress& address);
[[nodiscard]] Client::Block::Request ToPublicRequest(const Request& request);
[[nodiscard]] Client::Block ToPublicBlock(const Block& block, Slot decided);

}  // namespace cairn
