#pragma once
// Builds the JSON that trace events carry for a replay. docs/internals/page.md lists the fields.
//
// Only a request's event contains a key or a value, and the web page shows each such event as a
// step. Replies and blocks refer to requests by ID. So a saved recording holds no hidden data.

#include <span>
#include <string>
#include <vector>

#include "api/call.h"
#include "base/text/json.h"
#include "core/kv/state_machine.h"
#include "core/paxos/log.h"
#include "core/replica/effects.h"

namespace cairn::node {

/// Returns the ID of a write, which is the same for all its transmissions (R10).
[[nodiscard]] std::string RequestId(ClientId client, Sequence sequence);
[[nodiscard]] std::string RequestDetail(const std::string& id, const Request& request);
/// `is_retried` means that the reply goes only to a port of this node, which resends the write.
[[nodiscard]] std::string ReplyDetail(const std::string& id, const api::Answer& answer,
                                      bool is_awaited, bool is_retried);
[[nodiscard]] text::Json StateDetail(const api::StatusReport& report);
/// Requires: the log has the ledger's blocks up to the head's tip.
[[nodiscard]] text::Json DiskDetail(const replica::LedgerHead& head, const paxos::Log& log);
[[nodiscard]] std::string SyncDetail(const replica::LedgerWrite& write);
[[nodiscard]] std::string BlocksDetail(std::span<const BlockPtr> blocks);

/// Returns the blocks in [first, last] that the log has, limited to the newest eight slots.
[[nodiscard]] std::vector<BlockPtr> NewestBlocks(const paxos::Log& log, Slot first, Slot last);
/// Returns true for an applied block of only puts, deletes and transactions that changed no key.
[[nodiscard]] bool ChangedNoKey(const Block& block, const kv::StateMachine& machine);

}  // namespace cairn::node
