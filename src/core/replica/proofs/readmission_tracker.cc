#include "core/replica/proofs/readmission_tracker.h"

#include <algorithm>
#include <utility>

#include "core/chain/head.h"
#include "core/chain/recovery.h"
#include "core/paxos/quorum.h"

namespace cairn::replica {
namespace {

/// For this long, a waiting incarnation excludes other processes with the same node id. Otherwise
/// the chain would name their keys in turn, and never readmit any of them.
constexpr Micros kWaiterReservation = kSecond;

/// Like SignerKeyOf, but the node may be disconnected. Zeros are a weak key, invalid in any list.
SignerKey LastSignerKeyOf(const Core& core, NodeId node, Incarnation incarnation) {
  if (core.IncarnationOf(node) != incarnation) {
    return {};
  }
  if (node == core.options.self) {
    return core.options.signer_key;
  }
  const paxos::Heartbeat* const last = core.election.Last(node);
  return last != nullptr ? last->signer_key : SignerKey{};
}

/// `voters` are the voters as of the leader's next block.
bool IsAcceptableFor(const Core& core, const Request& request, const Incarnations& voters) {
  return CheckIdentify(core.machine->signers(), core.log().tip() + 1, request.value, voters).ok();
}

}  // namespace

SignerKey SignerKeyOf(const Core& core, NodeId node, Incarnation incarnation) {
  return core.IsConnected(node) ? LastSignerKeyOf(core, node, incarnation) : SignerKey{};
}

bool HasUnappliedSignerList(const Core& core) {
  for (Slot slot = core.machine->applied() + 1; slot <= core.log().tip(); ++slot) {
    if (std::ranges::any_of(core.log().At(slot)->requests, IsIdentifyRequest)) {
      return true;
    }
  }
  return false;
}

std::optional<Request> CheckedIdentifyRequest(const Core& core, Request request) {
  return IsAcceptableFor(core, request, core.log().IncarnationsAt(core.log().tip()))
             ? std::optional(std::move(request))
             : std::nullopt;
}

std::optional<Request> TryMakeIdentifyRequest(const Core& core, const Signers& named) {
  return CheckedIdentifyRequest(core,
                                MakeIdentifyRequest(core.machine->signers().last_slot, named));
}

std::optional<Request> TryMakeRegroupRequest(const Core& core, const Incarnations& voters) {
  const SignerList& known = core.machine->signers();
  if (known.last_slot == 0 || HaveSameNodes(known.signers, voters)) {
    return std::nullopt;
  }
  Signers all;
  for (const auto& [node, incarnation] : voters) {
    if (const auto signer = known.signers.find(node); signer != known.signers.end()) {
      all[node] = {incarnation, signer->second.key};
    }
  }
  for (const auto& [node, incarnation] : voters) {
    if (all.contains(node)) {
      continue;
    }
    // A voter without a usable key must not keep its change open.
    all[node] = {incarnation, LastSignerKeyOf(core, node, incarnation)};
    if (!IsAcceptableFor(core, MakeRegroupRequest(known.last_slot, all), voters)) {
      all.erase(node);
    }
  }
  Request request = MakeRegroupRequest(known.last_slot, all);
  return !HaveSameNodes(known.signers, all) && IsAcceptableFor(core, request, voters)
             ? std::optional(std::move(request))
             : std::nullopt;
}

std::optional<Incarnation> ReadmissionTracker::WaitingIncarnation(NodeId node) const {
  const auto waiting = waiting_.find(node);
  return waiting != waiting_.end() && core_.now < waiting->second.eligible_at + kWaiterReservation
             ? std::optional(waiting->second.incarnation)
             : std::nullopt;
}

bool ReadmissionTracker::MayReadmit(NodeId node, Incarnation incarnation, Slot kept) {
  if (std::exchange(ballot_, core_.leader->ballot()) != core_.leader->ballot()) {
    waiting_.clear();
  }
  if (WaitingIncarnation(node).value_or(incarnation) != incarnation) {
    return false;
  }
  Waiter& waiting = waiting_[node];
  if (waiting.incarnation != incarnation) {
    waiting = {incarnation};
    kept_.clear();  // A disk may have been restored since.
  }
  waiting.eligible_at = core_.now;
  const SignerList& named = core_.machine->signers();
  const SignerKey key = SignerKeyOf(core_, node, incarnation);
  const Members& members = core_.log().MembersAt(core_.log().tip());
  bool is_allowed = false;
  if (waiting.deadline != 0 && core_.now >= waiting.deadline) {
    is_allowed = true;
  } else if (HasUnappliedSignerList(core_)) {
    is_allowed = false;
  } else if (!named.signers.contains(node) || named.signers.at(node).key != key) {
    // The node waits only if Replica::ProposeSigners will name its key.
    is_allowed = !named.signers.contains(node) || key == SignerKey{} ||
                 chain::IsRecovery(1, named.signers.size()) ||
                 !TryMakeIdentifyRequest(core_, {{node, {members.incarnations().at(node), key}}});
  } else {
    waiting.deadline = waiting.deadline == 0 ? core_.now + kMaxWait : waiting.deadline;
    is_allowed = paxos::HasQuorum(members, [&](const Member& voter) {
      return voter.id == core_.options.self
                 ? kept > named.last_slot
                 : HasKeptHead(voter.id, voter.id == node ? incarnation : voter.incarnation);
    });
  }
  if (is_allowed) {
    waiting_.erase(node);
  }
  return is_allowed;
}

bool ReadmissionTracker::HasKeptHead(NodeId node, Incarnation incarnation) const {
  const auto kept = kept_.find(node);
  return kept != kept_.end() && kept->second.first == incarnation &&
         kept->second.second > core_.machine->signers().last_slot;
}

void ReadmissionTracker::OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept) {
  const Result<chain::Note> note = chain::ParseNote(kept.note);
  const Result<chain::Head> head = note.ok() ? chain::ParseHead(note->text) : note.status();
  if (head.ok() && !HasKeptHead(from, incarnation)) {
    kept_[from] = {incarnation, head->size};
  }
}

void ReadmissionTracker::Poll() {
  if (!core_.leader) {
    waiting_.clear();
  }
  const bool wanted = std::ranges::any_of(
      waiting_, [this](const auto& each) { return core_.now < each.second.deadline; });
  if (!wanted || core_.now < asked_at_ + core_.QuorumRttAtLeast(core_.options.timing.heartbeat)) {
    return;
  }
  asked_at_ = core_.now;
  const Slot last = core_.machine->signers().last_slot;
  for (const NodeId node : core_.election.peers()) {
    if (core_.election.Heard(node, core_.now) &&
        !HasKeptHead(node, core_.election.IncarnationOf(node))) {
      // The peer answers with the first head that it has kept beyond `last`.
      core_.Send(node, AskHead{core_.machine->applied() + 1, last});
    }
  }
}

}  // namespace cairn::replica
