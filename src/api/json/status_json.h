#pragma once
// The state of a node as JSON.

#include "api/status_report.h"
#include "base/text/json.h"

namespace cairn::json {

/// Returns "round.node", or null for no ballot.
[[nodiscard]] text::Json BallotJson(const Ballot& ballot);

/// Fields: retain retain_seconds drop_hashes. Without a policy they are null.
[[nodiscard]] text::Json PolicyJson(const RetentionPolicy* policy);

/// Fields: id reachable role ballot promised accepted decided applied tip tip_hash links goal lost
/// full verified sessions longest_turn_us notes formed; all after `reachable` are null if `report`
/// is null. links: the state of each link by the peer's id; goal: the greatest slot that the node
/// has heard of as decided; lost: decided blocks that it fetches again; verified: blocks that it
/// has read and verified again since it started; notes: sentences; formed: the hash of block 1,
/// null as long as the node does not know it. Only where they apply: removed (a slot), listens (its
/// address, api/json/members_json.h) and differences (sentences).
[[nodiscard]] text::Json NodeJson(NodeId node, const api::StatusReport* report);

/// The same for those who watch a live node. More fields: words (the situation, as a sentence),
/// leader (0: none known), quorum, ready (api/readiness.h), faults (the note of each injected
/// fault, by its name). Of the node's table, if it reports one: members
/// (each with id and role), members_at (its slot), former (each removed node with id and removed, a slot),
/// leaving (the voter that an open change removes, or null), waits (as in api::MembersStatus, or null).
[[nodiscard]] text::Json LiveNodeJson(NodeId node, const api::StatusReport* report);

}  // namespace cairn::json
