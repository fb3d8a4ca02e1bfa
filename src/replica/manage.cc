// What a leader does for the calls of admins (api/manage.h), and the replica's part in handing over
// (handover.h).

#include "replica/replica.h"

namespace cairn::replica {

std::optional<api::Answer> Replica::Pursue(const Reads::Pending& call) {
  switch (call.manage->kind) {
    case api::ManageCall::Kind::kLead:
      return handover_.Pursue(call.manage->node, call.since);
    case api::ManageCall::Kind::kUpgrade:
      break;
  }
  return api::Answer{Code::kUsage, "this node can't upgrade the cluster", 0, {}, 0};
}

void Replica::RunHandover() {
  if (!core_.leader) {
    return;
  }
  const bool was_active = handover_.active();
  if (handover_.Run()) {
    StopLeading();
    SendHeartbeats();
  } else if (handover_.active() && !was_active) {
    AskAll();  // the successor may not be among the followers that get blocks at once
  }
}

void Replica::OnTakeOver(NodeId from, Incarnation incarnation, const paxos::TakeOver& offer) {
  // A longer log shows that the leader has gone on since.
  const bool is_current = offer.ballot == core_.acceptor.promised() && offer.ballot.node == from &&
                          offer.ballot.incarnation == incarnation && offer.tip == core_.log().tip();
  if (!is_current) {
    core_.refusal = api::Refusal::kOtherBallot;
  } else if (!IsVoter()) {
    core_.refusal = api::Refusal::kNoVote;
  } else if (disks_.HasRoom() && !handover_.leaving()) {
    Campaign();
  }
}

void Replica::Leave() {
  handover_.Leave();
  candidate_.reset();
  beat_at_ = 0;  // heartbeats go out at once
}

bool Replica::HasLeft() const {
  const NodeId leader = core_.LeaderHint();
  return handover_.leaving() && ((leader != 0 && !core_.leader) || !handover_.OthersCanGoOn());
}

}  // namespace cairn::replica
