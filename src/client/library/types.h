#pragma once
// Converts between the stable public types of cairn/client.h and the internal types.

#include "api/transaction.h"
#include "client/cairn/client.h"
#include "client/roll.h"

namespace cairn {

[[nodiscard]] Client::Reply ReplyOf(client::OperationResult result);
[[nodiscard]] Client::Reply ReplyOf(const Status& status);
/// Returns the reply for an operation that was not sent because the client was closed.
[[nodiscard]] Client::Reply Closed();
[[nodiscard]] client::Operation OperationOf(Client::Operation operation);
[[nodiscard]] Client::Entry EntryOf(const api::Entry& entry);
[[nodiscard]] api::Transaction TransactionOf(const Client::Transaction& transaction);
[[nodiscard]] Client::NodeStatus StatusOf(const client::NodeReport& report);
[[nodiscard]] Client::Membership MembershipOf(const client::Roll& roll);
/// Returns kUsage if the key is malformed or the host name is too long.
[[nodiscard]] Result<MemberAddress> MemberAddressOf(const Client::NodeAddress& address);
[[nodiscard]] Client::Block::Request RequestOf(const Request& request);
[[nodiscard]] Client::Block BlockOf(const Block& block, Slot decided);

}  // namespace cairn
