#pragma once
// Checks and raises the cluster version (base/common/version.h). A cluster forms at the newest
// version that all its nodes support, and a leader raises an older cluster to Options::floor before
// it seals a write. A higher version
// needs an admin's command and the support of all nodes. A node accepts no block of a version that
// it does not support.

#include <optional>
#include <vector>

#include "api/answer.h"
#include "api/manage.h"
#include "core/replica/core.h"

namespace cairn::replica {

/// Returns block 1's requests: kForm, kVersion and the member table. Requires: all nodes are
/// connected.
[[nodiscard]] std::vector<Request> FormingRequests(const Core& core, const Incarnations& all);
/// Returns the requests that raise the version: kVersion, and the first member table if one is
/// lacking. Requires: no block that names members waits to be decided or applied.
[[nodiscard]] std::vector<Request> UpgradingRequests(const Core& core, ClusterVersion version,
                                                     const Author& author);
/// Whether `version` needs a member table and the applied chain has none.
[[nodiscard]] bool LacksMemberTable(const Core& core, ClusterVersion version);
/// Returns the cluster version that this node's heartbeats report.
[[nodiscard]] ClusterVersion AdvertisedVersion(const Core& core);

/// Whether the next block of this node's log will have at least `version`.
[[nodiscard]] bool NextBlockHasVersion(const Core& core, ClusterVersion version);
/// Returns kUsage if the request needs a newer cluster version than `version`.
[[nodiscard]] Status CheckVersion(const Request& request, ClusterVersion version);

/// Returns the greatest version that all members support, or 0 unless all are connected.
[[nodiscard]] ClusterVersion VersionSupportedByAll(const Core& core);
/// Whether the peer's last heartbeat lacks support for `version` but predates `arrived_at`. The
/// peer may have restarted with a newer binary, so the call must wait for its next heartbeat.
[[nodiscard]] bool MayHaveNewBinary(const Core& core, NodeId node, ClusterVersion version,
                                    Micros arrived_at);
/// Returns kUsage if a member's release is too old for the call's version, or kUnavailable if a
/// member is not connected and the call does not exclude it.
[[nodiscard]] Status CheckUpgrade(const Core& core, const api::ManageCall& call);
/// Returns the answer to a completed upgrade, with the slot of its kVersion request, or slot 0 if
/// that block is no longer in memory.
[[nodiscard]] api::Answer UpgradedAnswer(const Core& core);

/// Returns the lowest cluster version that a node must support to read the message.
[[nodiscard]] ClusterVersion VersionToRead(const Message& message);
/// Returns the cluster version that peers report, if this node does not support it.
[[nodiscard]] std::optional<ClusterVersion> FindUnsupportedVersion(const Core& core);

}  // namespace cairn::replica
