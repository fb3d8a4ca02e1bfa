#include "core/replica/handover.h"

#include <algorithm>
#include <string>
#include <utility>

namespace cairn::replica {
namespace {

/// How long writes wait for a successor, unless the round trips take longer.
constexpr Micros kHandoverTime = 500'000;
/// Round trips of a handover: the last block, TakeOver, and the election.
constexpr Micros kHandoverTrips = 3;

std::string NodeNamed(NodeId node) { return "node " + std::to_string(node); }

}  // namespace

std::optional<api::Answer> Handover::Pursue(NodeId node, Micros since) {
  const auto refuse = [](const Status& why) { return api::AnswerOf(why); };
  const std::string name = NodeNamed(node);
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
  if (failed_ == node && failed_at_ > since) {
    const char* const why = Reached(node) < core_.log().tip()
                                ? ", because it has not accepted the leader's newest blocks"
                                : "";
    return refuse(Status::Other(name + " did not take over in time" + why + ", and " +
                                NodeNamed(core_.options.self) +
                                " still leads; check `cairn status` and try again"));
  }
  if (const Status fit = CheckFit(node); !fit.ok()) {
    return refuse(fit);
  }
  if (Reached(node) + core_.options.recent_blocks < core_.log().decided()) {
    return refuse(Status::Unavailable(name + " is still catching up"));
  }
  if (!active()) {
    Begin(node);
  }
  return std::nullopt;
}

std::optional<api::Answer> Handover::PursueAny(Micros since) {
  const NodeId successor = active() ? 0 : Successor();
  return successor == 0 ? std::nullopt : Pursue(successor, since);
}

void Handover::Begin(NodeId to) {
  const Micros time = core_.AtLeast(kHandoverTime / kHandoverTrips) * kHandoverTrips;
  attempt_ = {to, core_.now + time, 0};
}

bool Handover::Run() {
  const bool must_go = leaving_ && OthersCanGoOn();
  if (must_go && !attempt_) {
    Begin(0);
  }
  if (!attempt_) {
    return false;
  }
  const bool is_lost = attempt_->to != 0 && !CheckFit(attempt_->to).ok();
  if (is_lost || core_.now >= attempt_->until) {
    failed_ = attempt_->to;
    failed_at_ = core_.now;
    attempt_.reset();
    return must_go;
  }
  const paxos::Log& log = core_.log();
  if (core_.machine->applied() < log.tip()) {
    return false;  // Only this leader can answer the writes in its blocks without another block.
  }
  const NodeId to = attempt_->to != 0 ? attempt_->to : Successor();
  if (to == 0) {
    return must_go;
  }
  if (Reached(to) >= log.tip() && core_.now >= attempt_->tell_at) {
    attempt_->to = to;
    attempt_->tell_at = core_.now + core_.AtLeast(core_.options.timing.heartbeat);
    core_.Send(to, paxos::TakeOver{core_.leader->ballot(), log.tip()});
  }
  return false;
}

bool Handover::OthersCanGoOn() const {
  return core_.HasQuorum(core_.members(), [this](NodeId node) {
    return node != core_.options.self && CheckFit(node).ok();
  });
}

Status Handover::CheckFit(NodeId node) const {
  const auto unfit = [node](const char* why) { return Status::Unavailable(NodeNamed(node) + why); };
  if (!core_.election.Linked(node, core_.now)) {
    return unfit(" is not connected to the leader");
  }
  const NodeId self = core_.options.self;
  for (const auto& [from, to] : {std::pair(self, node), std::pair(node, self)}) {
    if (links_.IsStuck(from, to)) {
      return Status::Unavailable(NodeNamed(node) + " can't lead, because " +
                                 api::Describe(api::StuckLinks{.node = from, .receivers = {to}}));
    }
  }
  if (!core_.Votes(node)) {
    return unfit(" has no vote until a block readmits it");
  }
  const paxos::Heartbeat& last = *core_.election.Last(node);
  if (last.leaving) {
    return unfit(" is stopping");
  }
  return disks_.MayLead(last) ? Status::Ok() : unfit(" has a full disk");
}

Slot Handover::Reached(NodeId node) const {
  // A node sends no Accepted for blocks that it has fetched.
  return std::max(core_.leader->AcceptedBy(node, core_.election.IncarnationOf(node)),
                  core_.election.Last(node)->decided);
}

NodeId Handover::Successor() const {
  NodeId best = 0;
  for (const NodeId node : core_.election.peers()) {
    if (CheckFit(node).ok() &&
        Reached(node) + core_.options.recent_blocks >= core_.log().decided() &&
        (best == 0 || Reached(node) >= Reached(best))) {
      best = node;
    }
  }
  return best;
}

}  // namespace cairn::replica
