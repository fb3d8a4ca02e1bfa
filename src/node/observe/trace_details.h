#pragma once
// The JSON that trace events carry for a replay (api::kTraceReplay). docs/reference/http.md lists the fields.
//
// Only the event of a request has a key or a value, and the page shows each such event as a step. Replies and
// blocks name requests by their IDs. So a saved recording contains no data that its steps don't show.

#include <span>
#include <string>
#include <vector>

#include "api/call.h"
#include "base/text/json.h"
#include "core/kv/state_machine.h"
#include "core/paxos/log.h"
#include "core/replica/effects.h"

namespace cairn::node {

/// All transmissions of a write have the same ID (R10).
[[nodiscard]] std::string RequestId(ClientId client, Sequence sequence);
[[nodiscard]] std::string RequestDetail(const std::string& id, const Request& request);
/// `is_retried`: the reply goes only to a port of the node, which then sends the write again.
[[nodiscard]] std::string ReplyDetail(const std::string& id, const api::Answer& answer,
                                      bool is_awaited, bool is_retried);
[[nodiscard]] text::Json StateDetail(const api::StatusReport& report);
/// Requires: the log has the ledger's blocks up to the head's tip.
[[nodiscard]] text::Json DiskDetail(const replica::LedgerHead& head, const paxos::Log& log);
[[nodiscard]] std::string SyncDetail(const replica::LedgerWrite& write);
[[nodiscard]] std::string BlocksDetail(std::span<const BlockPtr> blocks);

/// Returns the last of the blocks first..last, as far as the log has them and an event lists them.
[[nodiscard]] std::vector<BlockPtr> NewestBlocks(const paxos::Log& log, Slot first, Slot last);
/// Returns true if the block is applied, has only puts, deletes and transactions, and changed no key.
[[nodiscard]] bool ChangedNoKey(const Block& block, const kv::StateMachine& machine);

}  // namespace cairn::node
