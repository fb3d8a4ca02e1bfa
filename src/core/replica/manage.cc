// The Replica methods that execute admin calls (api/manage.h) and transfer leadership (handover.h).

#include <algorithm>
#include <utility>

#include "core/replica/replica.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {

std::optional<api::Answer> Replica::Pursue(const Reads::Pending& call) {
  switch (call.manage->kind) {
    case api::ManageCall::Kind::kLead:
      return handover_.TransferTo(call.manage->node, call.since);
    case api::ManageCall::Kind::kUpgrade:
      return PursueUpgrade(call);
    case api::ManageCall::Kind::kRetain:
    case api::ManageCall::Kind::kPrune:
      return PursueRetention(call);
    case api::ManageCall::Kind::kAdd:
    case api::ManageCall::Kind::kPromote:
    case api::ManageCall::Kind::kUpdate:
    case api::ManageCall::Kind::kRemove:
      break;
  }
  return PursueMembers(call);
}

std::optional<api::Answer> Replica::PursueUpgrade(const Reads::Pending& call) {
  const ClusterVersion version = call.manage->version;
  const bool lacks_table = LacksMemberTable(core_, version);
  if (core_.machine->version() >= version && !lacks_table) {
    return UpgradedAnswer(core_);
  }
  // A change in flight may add a member, whose release must be checked too.
  if (changes_.InFlight() || (!lacks_table && NextBlockHasVersion(core_, version)) ||
      handover_.active()) {
    return std::nullopt;
  }
  if (std::ranges::any_of(core_.members().entries, [&](const Member& member) {
        return core_.IsConnected(member.id) &&
               MayHaveNewBinary(core_, member.id, version, call.since);
      })) {
    return std::nullopt;
  }
  const Status allowed = disks_.MayUseReserve() ? CheckUpgrade(core_, *call.manage)
                                                : Status::Full(api::Describe(Assess().full));
  if (!allowed.ok()) {
    return api::AnswerFromStatus(allowed);
  }
  core_.acceptor.Extend(Seal(UpgradingRequests(core_, version, call.author)));
  AskAll();
  return std::nullopt;
}

std::optional<api::Answer> Replica::PursueRetention(const Reads::Pending& call) {
  const api::ManageCall& wanted = *call.manage;
  const bool prunes = wanted.kind == api::ManageCall::Kind::kPrune;
  const kv::Retention& retention = core_.machine->retention();
  if (const Status valid = CheckPolicy(wanted.policy); !valid.ok()) {
    return api::AnswerFromStatus(valid);
  }
  if (prunes && wanted.slot > core_.log().decided()) {
    return api::AnswerFromStatus(Status::Usage("slot " + std::to_string(wanted.slot) +
                                               " is not decided yet; nothing was pruned"));
  }
  if (prunes && retention.agreed.slot > wanted.slot) {
    return api::Answer{
        .message = {},
        .slot = retention.agreed.slot,
        .value = "the blocks below slot " + std::to_string(retention.agreed.slot) + " are pruned"};
  }
  if (!prunes && retention.policy == wanted.policy) {
    return api::Answer{.message = {},
                       .slot = core_.machine->applied(),
                       .value = "retain " + FormatRetentionPolicy(wanted.policy) +
                                (wanted.policy.drop_hashes ? " --drop-hashes" : "")};
  }
  if (handover_.active() || HasUnappliedRetentionRecord(core_) ||
      (prunes && transfer_.pruning().HasForcedCheckpointFor(wanted.slot))) {
    return std::nullopt;
  }
  if (!disks_.MayUseReserve()) {
    // If a majority has space, this leader steps down, and the call goes to the next leader.
    return disks_.MajorityHasReserve()
               ? std::nullopt
               : std::optional(api::AnswerFromStatus(Status::Full(api::Describe(Assess().full))));
  }
  Request record = prunes ? MakeCheckpointRequest({.forced = true}, call.author)
                          : MakeRetainRequest(wanted.policy, call.author);
  if (NextBlockHasVersion(core_,
                          RequiredVersion(record))) {  // Otherwise the call waits for ProposeFloor.
    ExtendForCluster(std::move(record));
  }
  return std::nullopt;
}

std::optional<api::Answer> Replica::PursueMembers(const Reads::Pending& call) {
  MemberChanges::Step step = changes_.HandleCall(*call.manage, call.author, call.since);
  if (step.needs_handover) {
    return handover_.TransferToAny(call.since);
  }
  // A removal does not wait for a handover, or two nodes that are both being removed could pass
  // leadership back and forth.
  const bool removes = call.manage->kind == api::ManageCall::Kind::kRemove;
  if (!step.record || (handover_.active() && (!removes || handover_.leaving()))) {
    return step.answer;
  }
  if (!disks_.MayUseReserve()) {
    const Status full = Status::Full(api::Describe(Assess().full));
    return disks_.MajorityHasReserve() ? std::nullopt : std::optional(api::AnswerFromStatus(full));
  }
  ExtendForCluster(*std::move(step.record));
  return std::nullopt;
}

void Replica::ProposeMembers() {
  if (!core_.leader || !changes_.HasWork() || handover_.active() || !disks_.MayUseReserve()) {
    return;
  }
  if (std::vector<Request> requests = changes_.NextBlock(); !requests.empty()) {
    core_.acceptor.Extend(Seal(std::move(requests)));
    AskAll();
  }
}

void Replica::RunHandover() {
  if (!core_.leader) {
    return;
  }
  const bool was_active = handover_.active();
  if (handover_.Poll()) {
    StopLeading();
    SendHeartbeats();
  } else if (handover_.active() && !was_active) {
    AskAll();  // the successor may not be among the followers that get blocks at once
  }
}

void Replica::OnTakeOver(NodeId from, Incarnation incarnation, const paxos::TakeOver& offer) {
  // A longer log shows that the leader has resumed since it sent the offer.
  const bool is_current = offer.ballot == core_.acceptor.promised() && offer.ballot.node == from &&
                          offer.ballot.incarnation == incarnation && offer.tip == core_.log().tip();
  if (!is_current) {
    core_.refusal = api::Refusal::kOtherBallot;
  } else if (!IsVoter()) {
    core_.refusal = api::Refusal::kNoVote;
  } else if (disks_.MayLead() && !handover_.leaving() && !stuck_links_.IsCutOff()) {
    Campaign();
  }
}

void Replica::Leave() {
  handover_.Leave();
  candidate_.reset();
  core_.last_heartbeat_at = 0;  // heartbeats go out at once
}

bool Replica::HasLeft() const {
  const NodeId leader = core_.LeaderHint();
  return handover_.leaving() && ((leader != 0 && !core_.leader) || !handover_.OthersHaveQuorum());
}

}  // namespace cairn::replica
