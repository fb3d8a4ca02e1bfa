#include "core/replica/handover.h"

#include <algorithm>
#include <string>
#include <utility>

namespace cairn::replica {
namespace {

/// How long writes wait for a successor, unless the round trips take longer.
constexpr Micros kHandoverTimeout = 500'000;
/// Round trips of a handover: the last block, TakeOver, and the election.
constexpr Micros kHandoverRoundTrips = 3;

std::string FormatNodeName(NodeId node) { return "node " + std::to_string(node); }

}  // namespace

std::optional<api::Answer> Handover::TransferTo(NodeId node, Micros arrived_at) {
  const auto refuse = [](const Status& reason) { return api::AnswerFromStatus(reason); };
  const std::string name = FormatNodeName(node);
  if (core_.members().Find(node) == nullptr) {
    return refuse(Status::Usage("the cluster has no " + name + "; `cairn status` shows the nodes"));
  }
  if (!core_.members().HasVoter(node)) {
    return refuse(Status::Usage(name + " has no vote, so it can't lead; `cairn member promote " +
                                std::to_string(node) + "` gives it one"));
  }
  if (node == core_.options.self) {
    if (leaving_) {
      return refuse(Status::Unavailable(name + " is stopping"));
    }
    // Answer even during a handover, or two admins could pass leadership back and forth forever.
    return api::Answer{Code::kOk, {}, core_.log().decided(), name + " leads", 0};
  }
  if (failed_node_ == node && failed_at_ > arrived_at) {
    const char* const reason = MatchedSlot(node) < core_.log().tip()
                                   ? ", because it has not accepted the leader's newest blocks"
                                   : "";
    return refuse(Status::Other(name + " did not take over in time" + reason + ", and " +
                                FormatNodeName(core_.options.self) +
                                " still leads; check `cairn status` and try again"));
  }
  if (const Status eligible = CheckEligible(node); !eligible.ok()) {
    return refuse(eligible);
  }
  if (MatchedSlot(node) + core_.options.recent_blocks < core_.log().decided()) {
    return refuse(Status::Unavailable(name + " is still catching up"));
  }
  if (!active()) {
    Begin(node);
  }
  return std::nullopt;
}

std::optional<api::Answer> Handover::TransferToAny(Micros arrived_at) {
  const NodeId successor = active() ? 0 : ChooseSuccessor();
  return successor == 0 ? std::nullopt : TransferTo(successor, arrived_at);
}

void Handover::Begin(NodeId to) {
  const Micros time =
      core_.QuorumRttAtLeast(kHandoverTimeout / kHandoverRoundTrips) * kHandoverRoundTrips;
  attempt_ = {to, core_.now + time, 0};
}

bool Handover::Poll() {
  const bool must_resign = leaving_ && OthersHaveQuorum();
  if (must_resign && !attempt_) {
    Begin(0);
  }
  if (!attempt_) {
    return false;
  }
  const bool is_lost = attempt_->to != 0 && !CheckEligible(attempt_->to).ok();
  if (is_lost || core_.now >= attempt_->deadline) {
    failed_node_ = attempt_->to;
    failed_at_ = core_.now;
    attempt_.reset();
    return must_resign;
  }
  const paxos::Log& log = core_.log();
  if (core_.machine->applied() < log.tip()) {
    return false;  // Only this leader can answer the writes in its blocks without another block.
  }
  const NodeId to = attempt_->to != 0 ? attempt_->to : ChooseSuccessor();
  if (to == 0) {
    return must_resign;
  }
  if (MatchedSlot(to) >= log.tip() && core_.now >= attempt_->next_take_over_at) {
    attempt_->to = to;
    attempt_->next_take_over_at =
        core_.now + core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
    core_.Send(to, paxos::TakeOver{core_.leader->ballot(), log.tip()});
  }
  return false;
}

bool Handover::OthersHaveQuorum() const {
  return core_.HasQuorum(core_.members(), [this](NodeId node) {
    return node != core_.options.self && CheckEligible(node).ok();
  });
}

Status Handover::CheckEligible(NodeId node) const {
  const auto ineligible = [node](const char* reason) {
    return Status::Unavailable(FormatNodeName(node) + reason);
  };
  if (!core_.election.Linked(node, core_.now)) {
    return ineligible(" is not connected to the leader");
  }
  const NodeId self = core_.options.self;
  for (const auto& [from, to] : {std::pair(self, node), std::pair(node, self)}) {
    if (links_.IsStuck(from, to)) {
      return Status::Unavailable(FormatNodeName(node) + " can't lead, because " +
                                 api::Describe(api::StuckLinks{.node = from, .receivers = {to}}));
    }
  }
  if (!core_.Votes(node)) {
    return ineligible(" has no vote until a block readmits it");
  }
  const paxos::Heartbeat& last = *core_.election.Last(node);
  if (last.leaving) {
    return ineligible(" is stopping");
  }
  return disks_.MayLead(last) ? Status::Ok() : ineligible(" has a full disk");
}

Slot Handover::MatchedSlot(NodeId node) const {
  // A node sends no Accepted for blocks that it has fetched.
  return std::max(core_.leader->AcceptedBy(node, core_.election.IncarnationOf(node)),
                  core_.election.Last(node)->decided);
}

NodeId Handover::ChooseSuccessor() const {
  NodeId best = 0;
  for (const NodeId node : core_.election.peers()) {
    if (CheckEligible(node).ok() &&
        MatchedSlot(node) + core_.options.recent_blocks >= core_.log().decided() &&
        (best == 0 || MatchedSlot(node) >= MatchedSlot(best))) {
      best = node;
    }
  }
  return best;
}

}  // namespace cairn::replica
