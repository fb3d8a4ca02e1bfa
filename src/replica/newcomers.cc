#include "replica/newcomers.h"

#include <algorithm>
#include <utility>

#include "chain/head.h"
#include "chain/recovery.h"

namespace cairn::replica {
namespace {

/// For this time a node that waits keeps its place against other processes with its number. Otherwise
/// the chain would name their keys in turn, and never readmit one.
constexpr Micros kHoldsItsPlace = kSecond;

}  // namespace

SignerKey KeyOf(const Core& core, NodeId node, Incarnation incarnation) {
  if (node == core.options.self) {
    return incarnation == core.options.incarnation ? core.options.key : SignerKey{};
  }
  return core.election.Linked(node, core.now) && core.election.IncarnationOf(node) == incarnation
             ? core.election.Last(node)->signer_key
             : SignerKey{};
}

bool IsNamingSigners(const Core& core) {
  for (Slot slot = core.machine->applied() + 1; slot <= core.log().tip(); ++slot) {
    if (std::ranges::any_of(core.log().At(slot)->requests, NamesSigners)) {
      return true;
    }
  }
  return false;
}

std::optional<Request> RequestToName(const Core& core, const Signers& named) {
  const SignerList& known = core.machine->signers();
  const Slot tip = core.log().tip();
  Request request = MakeIdentifyRequest(known.last, named);
  return CheckIdentify(known, tip + 1, request.value, core.log().IncarnationsAt(tip)).ok()
             ? std::optional(std::move(request))
             : std::nullopt;
}

std::optional<Incarnation> Newcomers::Of(NodeId node) const {
  const auto waiting = waiting_.find(node);
  return waiting != waiting_.end() && core_.now < waiting->second.fit_at + kHoldsItsPlace
             ? std::optional(waiting->second.incarnation)
             : std::nullopt;
}

bool Newcomers::MayReadmit(NodeId node, Incarnation incarnation, Slot kept) {
  if (std::exchange(ballot_, core_.leader->ballot()) != core_.leader->ballot()) {
    waiting_.clear();
  }
  if (Of(node).value_or(incarnation) != incarnation) {
    return false;
  }
  Waiting& waiting = waiting_[node];
  if (waiting.incarnation != incarnation) {
    waiting = {incarnation};
    kept_.clear();  // a disk may have been put back since
  }
  waiting.fit_at = core_.now;
  const SignerList& named = core_.machine->signers();
  const SignerKey key = KeyOf(core_, node, incarnation);
  Incarnations who = core_.log().IncarnationsAt(core_.log().tip());
  bool may = false;
  if (waiting.until != 0 && core_.now >= waiting.until) {
    may = true;
  } else if (IsNamingSigners(core_)) {
    may = false;
  } else if (!named.signers.contains(node) || named.signers.at(node).key != key) {
    // It waits only if Replica::ProposeSigners will name the key.
    may = named.last == 0 || key == SignerKey{} || chain::IsRecovery(1, who.size()) ||
          !RequestToName(core_, {{node, {who.at(node), key}}});
  } else {
    waiting.until = waiting.until == 0 ? core_.now + kLongestWait : waiting.until;
    who[node] = incarnation;
    const auto keepers = std::ranges::count_if(who, [&](const auto& each) {
      return each.first == core_.options.self ? kept > named.last : Keeps(each.first, each.second);
    });
    may = static_cast<std::size_t>(keepers) >= QuorumOf(who.size());
  }
  if (may) {
    waiting_.erase(node);
  }
  return may;
}

bool Newcomers::Keeps(NodeId node, Incarnation incarnation) const {
  const auto kept = kept_.find(node);
  return kept != kept_.end() && kept->second.first == incarnation &&
         kept->second.second > core_.machine->signers().last;
}

void Newcomers::OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept) {
  const Result<chain::Note> note = chain::ParseNote(kept.note);
  const Result<chain::Head> head = note.ok() ? chain::ParseHead(note->text) : note.status();
  if (head.ok() && !Keeps(from, incarnation)) {
    kept_[from] = {incarnation, head->size};
  }
}

void Newcomers::Run() {
  if (!core_.leader) {
    waiting_.clear();
  }
  const bool wanted = std::ranges::any_of(
      waiting_, [this](const auto& each) { return core_.now < each.second.until; });
  if (!wanted || core_.now < asked_at_ + core_.AtLeast(core_.options.timing.heartbeat)) {
    return;
  }
  asked_at_ = core_.now;
  const Slot last = core_.machine->signers().last;
  for (const NodeId node : core_.election.peers()) {
    if (core_.election.Heard(node, core_.now) && !Keeps(node, core_.election.IncarnationOf(node))) {
      // The answer is the first head that it has kept beyond `last`.
      core_.Send(node, AskHead{core_.machine->applied() + 1, last});
    }
  }
}

}  // namespace cairn::replica
