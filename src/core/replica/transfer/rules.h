#pragma once
// The two decisions that a running node (state_transfer.h) and a starting one (startup_transfer.h) share.

#include <optional>
#include <variant>

#include "core/replica/effects.h"

namespace cairn::replica {

/// Returns what a node with this base and head sends for a Fetch: nothing, its base, or a range of blocks.
/// A base without a hash is never offered. `supports` is the greatest cluster version that the sender supports.
[[nodiscard]] std::variant<std::monostate, Base, ServeBlocks> AnswerToFetch(
    NodeId from, const paxos::Fetch& fetch, ClusterVersion supports, const Base& base,
    const LedgerHead& head);

/// Extends `write`, which has the node's head, so that it also installs the base (P4). That equals learning
/// all blocks up to the base as decided: no ballot changes, and only blocks that contradict the base are
/// dropped. `own` is the hash of the node's block at the base's slot; it is empty if the node has no such
/// block, or has lost it. Returns nothing if the node knows another block as decided at that slot.
[[nodiscard]] std::optional<LedgerWrite> WriteOfInstall(LedgerWrite write, const NewBase& base,
                                                        const std::optional<Hash>& own);

}  // namespace cairn::replica
