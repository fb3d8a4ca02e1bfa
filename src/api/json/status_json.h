#pragma once
// Formats a node's status report as JSON, for commands and the HTTP port.

#include "api/status_report.h"
#include "base/text/json.h"

namespace cairn::json {

/// Returns "round.node", or null for no ballot.
[[nodiscard]] text::Json BallotJson(const Ballot& ballot);

/// Returns the fields retain, retain_seconds and drop_hashes, all null if `policy` is null.
[[nodiscard]] text::Json PolicyJson(const RetentionPolicy* policy);

/// Returns the fields id and reachable, and the report's fields, which are null if `report` is
/// null. The less obvious ones:
///   links     the state of each link, by peer id
///   goal      the greatest slot that the node has heard of as decided
///   lost      decided blocks that the node is fetching again
///   verified  blocks that the node has read and verified again since it started
///   formed    the hash of block 1; null until the node knows it
/// The fields installs (progress of a checkpoint fetch), removed (a slot), listens (an address, see
/// members_json.h) and differences (messages) appear only where they apply.
[[nodiscard]] text::Json NodeJson(NodeId node, const api::StatusReport* report);

/// Returns NodeJson with more fields for live views: words (the node's condition as a sentence),
/// leader (0 if unknown), quorum, all_speak (the highest version that all nodes support), ready
/// (api/readiness.h) and faults (the note of each injected fault, by name). If the node reports its
/// member table, adds members (id, role), members_at (the table's slot), former (id, slot of
/// removal), leaving (the voter being removed, or null) and waits (api::MembersStatus, or null).
[[nodiscard]] text::Json LiveNodeJson(NodeId node, const api::StatusReport* report);

}  // namespace cairn::json
