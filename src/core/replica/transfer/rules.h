#pragma once
// The decisions that a running node (state_transfer.h) and a starting node (startup_transfer.h)
// share: how to answer a Fetch, and how to install a base.

#include <optional>
#include <variant>

#include "core/replica/effects.h"

namespace cairn::replica {

/// Returns what a node with this base and head sends for a Fetch: nothing, its base, or a range of
/// blocks. A base is offered only if it has a hash and the requester supports its version.
[[nodiscard]] std::variant<std::monostate, Base, ServeBlocks> AnswerToFetch(
    NodeId from, const paxos::Fetch& fetch, ClusterVersion supported_version, const Base& base,
    const LedgerHead& head);

/// Extends `write`, which has the node's head, to also install the base (P4). That equals learning
/// all blocks up to the base as decided: no ballot changes, and only blocks that contradict the
/// base are dropped. `own_hash` is the hash of the node's block at the base's slot, or empty if the
/// node lacks that block. Returns nothing if the node knows another block as decided at that slot.
[[nodiscard]] std::optional<LedgerWrite> MakeInstallWrite(LedgerWrite write, const NewBase& base,
                                                          const std::optional<Hash>& own_hash);

}  // namespace cairn::replica
