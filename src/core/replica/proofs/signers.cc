// Records in the chain which keys sign heads (base/common/signers.h). The leader proposes the keys
// of the voters, which it knows from their heartbeats, and acceptors validate its proposals.

#include <algorithm>
#include <utility>

#include "core/chain/recovery.h"
#include "core/paxos/quorum.h"
#include "core/replica/replica.h"

namespace cairn::replica {
namespace {

bool Identifies(const Block& block) { return std::ranges::any_of(block.requests, NamesSigners); }

/// Returns the keys that the voters report, each under the incarnation that has the vote.
Signers KeysHeard(const Core& core, const Incarnations& who, const Newcomers& newcomers) {
  Signers heard;
  for (const auto& [node, incarnation] : who) {
    const SignerKey key = KeyOf(core, node, newcomers.Of(node).value_or(incarnation));
    if (key != SignerKey{}) {
      heard[node] = {incarnation, key};
    }
  }
  return heard;
}

/// Returns whether `cairn recover` of an older release has replaced all directories since the last
/// signer list.
bool AllAreNew(const Signers& known, const Incarnations& who, const Signers& heard) {
  return HaveSameNodes(known, who) && std::ranges::none_of(known, [&](const auto& each) {
           const auto& [node, signer] = each;
           return who.at(node) == signer.incarnation ||
                  (heard.contains(node) && heard.at(node).key == signer.key);
         });
}

/// Returns a recovery that lists all voters. An unreachable voter keeps its last key, if any.
std::optional<Request> NameAll(const Core& core, const Incarnations& who, Signers heard) {
  if (!paxos::HasQuorum(core.log().MembersAt(core.log().tip()),
                        [&heard](const Member& voter) { return heard.contains(voter.id); })) {
    return std::nullopt;
  }
  const SignerList& known = core.machine->signers();
  for (const auto& [node, signer] : known.signers) {
    if (who.contains(node)) {
      heard.try_emplace(node, Signer{who.at(node), signer.key});
    }
  }
  return IfAcceptable(core, MakeRecoveryRequest(known, heard));
}

/// Changes one node's key at a time, so that no list is a recovery unless an operator requests it.
std::optional<Request> NameOne(const Core& core, const Signers& heard) {
  const Signers& known = core.machine->signers().signers;
  for (const auto& [node, signer] : heard) {
    if (known.contains(node) && known.at(node) != signer && !chain::IsRecovery(1, known.size())) {
      if (std::optional<Request> request = RequestToName(core, {{node, signer}})) {
        return request;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

void Replica::ProposeSigners() {
  if (!core_.Formed() || core_.acceptor.accepted() != core_.leader->ballot()) {
    return;
  }
  const Signers& known = core_.machine->signers().signers;
  const Incarnations who = core_.log().IncarnationsAt(core_.log().tip());
  const Signers heard = KeysHeard(core_, who, heads_.newcomers());
  std::optional<Request> request;
  if (known.empty()) {
    request = RequestToName(core_, heard);  // The first list needs the keys of all voters.
  } else if (heads_.recovery_wanted() || AllAreNew(known, who, heard)) {
    request = NameAll(core_, who, heard);
  } else {
    request = NameOne(core_, heard);
  }
  // Changed keys come first: the shorter list may have no majority without them.
  if (!request && HaveSameNodes(who, core_.machine->incarnations())) {
    request = RequestToRegroup(core_, who);
  }
  if (!request && heads_.IsRenewalDue()) {
    request = IfAcceptable(core_, chain::MakeRenewalRequest(core_.machine->signers()));
  }
  if (request && !IsNamingSigners(core_)) {  // Only one list may be in flight.
    ExtendForCluster(*std::move(request));
  }
}

bool Replica::MayIdentify(std::span<const BlockPtr> blocks) const {
  if (std::ranges::none_of(blocks, [](const BlockPtr& block) { return Identifies(*block); }) ||
      !core_.log().Has(blocks.front()->slot() - 1, blocks.front()->header.parent)) {
    // The common case, or the blocks don't extend the log, which the acceptor detects.
    return true;
  }
  SignerList known = core_.machine->signers();
  Members members = core_.machine->members();
  const Slot first = blocks.front()->slot();
  for (Slot slot = core_.machine->applied() + 1; slot < first + blocks.size(); ++slot) {
    const BlockPtr block = slot < first ? core_.log().At(slot) : blocks[slot - first];
    // A closing block names the keys of the incarnations that it introduces itself.
    members = MembersAfter(std::move(members), *block);
    for (const Request& request : block->requests) {
      if (!NamesSigners(request)) {
        continue;
      }
      if (!CheckIdentify(known, slot, request.value, members.incarnations()).ok()) {
        return false;
      }
      known = SignersAfter(known, slot, request.value).value();
    }
  }
  return true;
}

}  // namespace cairn::replica
