// Records in the chain which keys sign heads (base/common/signers.h). The leader proposes the keys
// of the voters, which it knows from their heartbeats, and acceptors validate its proposals.

#include <algorithm>
#include <utility>

#include "core/chain/recovery.h"
#include "core/paxos/quorum.h"
#include "core/replica/replica.h"

namespace cairn::replica {
namespace {

bool HasIdentifyRequest(const Block& block) {
  return std::ranges::any_of(block.requests, IsIdentifyRequest);
}

/// Returns the keys that the voters report, each under the incarnation that has the vote.
Signers ReportedKeys(const Core& core, const Incarnations& voters,
                     const ReadmissionTracker& newcomers) {
  Signers reported;
  for (const auto& [node, incarnation] : voters) {
    const SignerKey key =
        SignerKeyOf(core, node, newcomers.WaitingIncarnation(node).value_or(incarnation));
    if (key != SignerKey{}) {
      reported[node] = {incarnation, key};
    }
  }
  return reported;
}

/// Returns whether `cairn recover` of an older release has replaced all directories since the last
/// signer list.
bool AreAllSignersReplaced(const Signers& known, const Incarnations& voters,
                           const Signers& reported) {
  return HaveSameNodes(known, voters) && std::ranges::none_of(known, [&](const auto& entry) {
           const auto& [node, signer] = entry;
           return voters.at(node) == signer.incarnation ||
                  (reported.contains(node) && reported.at(node).key == signer.key);
         });
}

/// Returns a recovery that lists all voters. An unreachable voter keeps its last key, if any.
std::optional<Request> MakeRecoveryProposal(const Core& core, const Incarnations& voters,
                                            Signers reported) {
  if (!paxos::HasQuorum(core.log().MembersAt(core.log().tip()),
                        [&reported](const Member& voter) { return reported.contains(voter.id); })) {
    return std::nullopt;
  }
  const SignerList& known = core.machine->signers();
  for (const auto& [node, signer] : known.signers) {
    if (voters.contains(node)) {
      reported.try_emplace(node, Signer{voters.at(node), signer.key});
    }
  }
  return CheckedIdentifyRequest(core, MakeRecoveryRequest(known, reported));
}

/// Changes one node's key at a time, so that no list is a recovery unless an operator requests it.
std::optional<Request> MakeKeyChangeProposal(const Core& core, const Signers& reported) {
  const Signers& known = core.machine->signers().signers;
  for (const auto& [node, signer] : reported) {
    if (known.contains(node) && known.at(node) != signer && !chain::IsRecovery(1, known.size())) {
      if (std::optional<Request> request = TryMakeIdentifyRequest(core, {{node, signer}})) {
        return request;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

void Replica::ProposeSigners() {
  if (!core_.IsFormed() || core_.acceptor.accepted() != core_.leader->ballot()) {
    return;
  }
  const Signers& known = core_.machine->signers().signers;
  const Incarnations voters = core_.log().IncarnationsAt(core_.log().tip());
  const Signers reported = ReportedKeys(core_, voters, heads_.readmissions());
  std::optional<Request> request;
  if (known.empty()) {
    request =
        TryMakeIdentifyRequest(core_, reported);  // The first list needs the keys of all voters.
  } else if (heads_.recovery_requested() || AreAllSignersReplaced(known, voters, reported)) {
    request = MakeRecoveryProposal(core_, voters, reported);
  } else {
    request = MakeKeyChangeProposal(core_, reported);
  }
  // Changed keys come first: the shorter list may have no majority without them.
  if (!request && HaveSameNodes(voters, core_.machine->incarnations())) {
    request = TryMakeRegroupRequest(core_, voters);
  }
  if (!request && heads_.IsRenewalDue()) {
    request = CheckedIdentifyRequest(core_, chain::MakeRenewalRequest(core_.machine->signers()));
  }
  if (request && !HasUnappliedSignerList(core_)) {  // Only one list may be in flight.
    ExtendForCluster(*std::move(request));
  }
}

bool Replica::MayIdentify(std::span<const BlockPtr> blocks) const {
  if (std::ranges::none_of(blocks,
                           [](const BlockPtr& block) { return HasIdentifyRequest(*block); }) ||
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
      if (!IsIdentifyRequest(request)) {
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
