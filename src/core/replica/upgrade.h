#pragma once
// The gate between cluster versions (base/common/version.h). A cluster forms at Options::floor, and a leader
// raises an older cluster to that version before it seals a write. A higher version needs an admin's order
// and the support of all nodes. A node accepts no block of a version that it does not support.

#include <optional>
#include <vector>

#include "api/answer.h"
#include "api/manage.h"
#include "core/replica/core.h"

namespace cairn::replica {

/// The requests of block 1: kForm, kVersion and the first table of members. Requires: all nodes are linked.
[[nodiscard]] std::vector<Request> FormingRequests(const Core& core, const Incarnations& all);
/// The requests that raise the version: kVersion, and the first table if that version LacksTable. Requires:
/// no block that names members waits to be decided or applied.
[[nodiscard]] std::vector<Request> UpgradingRequests(const Core& core, ClusterVersion version,
                                                     const Author& author);
/// Whether that version has a table of members, and the applied chain has none.
[[nodiscard]] bool LacksTable(const Core& core, ClusterVersion version);
/// What this node's heartbeats say as `version`.
[[nodiscard]] ClusterVersion VersionToTell(const Core& core);

/// Whether the next block of this node's log has that version, or a greater one.
[[nodiscard]] bool NextBlockHas(const Core& core, ClusterVersion version);
/// Usage if the request needs more than `version`.
[[nodiscard]] Status CheckVersion(const Request& request, ClusterVersion version);

/// The greatest version that all members speak; 0 unless all are linked.
[[nodiscard]] ClusterVersion SpokenByAll(const Core& core);
/// Whether the peer does not support that version, but only by a heartbeat from before `since`. It may have
/// been restarted with a newer binary, so a call that arrived then must wait for its next heartbeat.
[[nodiscard]] bool MayHaveNewBinary(const Core& core, NodeId node, ClusterVersion version,
                                    Micros since);
/// Whether the leader may seal the kVersion of the call. Usage if a program is too old, Unavailable if a
/// node is not linked.
[[nodiscard]] Status CheckUpgrade(const Core& core, const api::ManageCall& call);
/// The answer once the version is applied. Its slot is that of kVersion; 0 if that was long ago.
[[nodiscard]] api::Answer UpgradedAnswer(const Core& core);

/// The least version that a program must speak to read the message.
[[nodiscard]] ClusterVersion VersionToRead(const Message& message);
/// The cluster version that this node has met at others and does not speak, if there is one.
[[nodiscard]] std::optional<ClusterVersion> UnspokenVersion(const Core& core);

}  // namespace cairn::replica
