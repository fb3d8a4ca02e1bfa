#include "core/chain/known_head.h"

#include <algorithm>

#include "base/text/text.h"
#include "core/chain/fork.h"

namespace cairn::chain {
namespace {

Signers CommonKeys(Signers keys, const Signers& other) {
  std::erase_if(keys, [&other](const auto& signer) {
    return !other.contains(signer.first) || other.at(signer.first).key != signer.second.key;
  });
  return keys;
}

/// Returns the first closing block in `restored` that cuts off the history of `other`, or null.
const VerifiedList* FindRestore(const VerifiedProof& restored, const VerifiedProof& other) {
  const auto found = std::ranges::find_if(restored.lists, [&other](const VerifiedList& list) {
    return list.accepted && list.shares_block && other.ExcludesList(list.slot, list.hash);
  });
  return found == restored.lists.end() ? nullptr : &*found;
}

enum class Confirmation : std::uint8_t { kNone, kByEarlierList, kByMajority };

/// `keys` is the last list below the slot `end`. Counts signatures instead of comparing lists,
/// because a genuine proof for a client below cluster version 4 also omits later lists.
Confirmation GetConfirmation(const Signers& keys, Slot end, const Proof& proof,
                             const VerifiedProof& verified) {
  const auto later = std::ranges::lower_bound(verified.lists, end, {}, &VerifiedList::slot);
  const bool is_last_leg = later == verified.lists.end() || later->leg + 1 == proof.legs.size();
  const auto is_majority = [&](const Signers& counted, const Signers& all) {
    const Result<SignedHead> head = VerifyHeadSignatures(
        is_last_leg ? proof.head : proof.legs[later->leg].head, verified.head.head.origin, counted);
    return head.ok() && CheckQuorum(head.value(), all).ok();
  };
  if (later != verified.lists.end()) {
    // A genuine leg can span several lists, so that only an earlier list confirms it. A forgery by
    // a former majority looks the same.
    const Signers& earlier = verified.lists[later->confirmed_by].signers;
    return is_majority(keys, keys)                           ? Confirmation::kByMajority
           : is_majority(CommonKeys(earlier, keys), earlier) ? Confirmation::kByEarlierList
                                                             : Confirmation::kNone;
  }
  // Anybody can copy a genuine head's signatures, so the statement's signers must be current too.
  Signers current = CommonKeys(verified.signers, keys);
  std::erase_if(current, [&proof](const auto& signer) {
    return proof.statement && !proof.statement->signatures.contains(signer.first);
  });
  return is_majority(keys, keys) && (!proof.statement || current.size() >= QuorumOf(keys.size()))
             ? Confirmation::kByMajority
             : Confirmation::kNone;
}

/// Records the first key change after the proof's head. `next` points into `known.lists`.
Status RecordRetirement(const VerifiedProof& known, std::vector<VerifiedList>::const_iterator next,
                        bool has_restore, VerifiedProof* verified) {
  const auto change = std::find_if(next, known.lists.end(), [&](const VerifiedList& list) {
    return list.slot >= verified->head.head.size &&
           CommonKeys(list.signers, verified->signers).size() <
               std::max(list.signers.size(), verified->signers.size());
  });
  if (change == known.lists.end()) {
    return Status::Ok();
  }
  if (verified->retired_at == 0 || change->slot < verified->retired_at) {
    verified->retired_at = change->slot;
    verified->retired_time = change->time;
  }
  // Block times never decrease within one history (R11), whatever the clocks show.
  return has_restore || verified->block.time <= change->time
             ? Status::Ok()
             : Status::Integrity("its block is dated after its keys were retired at slot " +
                                 std::to_string(change->slot) + ": it is forged with retired keys");
}

}  // namespace

Status CheckAgainstKnownHead(const VerifiedProof& known, const Proof& proof,
                             VerifiedProof* verified) {
  const Slot size = verified->head.head.size;
  const Slot known_size = known.head.head.size;
  const VerifiedList* const restore = FindRestore(known, *verified);
  const HeadRelation relation =
      known_size <= size ? CompareHeads(known, *verified) : CompareHeads(*verified, known);
  verified->is_older = size < known_size;
  verified->may_diverge = relation == HeadRelation::kUnknown || relation == HeadRelation::kForked;
  if (restore == nullptr && FindRestore(*verified, known) == nullptr &&
      relation == HeadRelation::kForked) {
    return Status::Integrity("its history excludes the head of " + text::CountText(known_size) +
                             " blocks that you know: somebody rewrote the history");
  }
  const Slot end = restore == nullptr ? known_size : restore->slot;
  const VerifiedList* unknown_recovery = nullptr;
  bool has_invented_list = false;
  for (const VerifiedList& list : verified->lists) {
    const bool is_lacking = known.ExcludesList(list.slot, list.hash);
    has_invented_list = has_invented_list || (is_lacking && list.slot < end);
    if (list.accepted && (is_lacking || list.slot >= known_size)) {
      unknown_recovery = &list;
    }
  }
  // Of two conflicting restores, the later restore is the one in use.
  if (restore != nullptr &&
      (unknown_recovery == nullptr || unknown_recovery->time <= restore->time)) {
    verified->abandoned_at = restore->slot;
  }
  if (unknown_recovery != nullptr) {
    return Status::Ok();  // The user trusts keys that are newer than the known head.
  }
  const auto next =
      std::ranges::lower_bound(known.lists, std::min(end, size), {}, &VerifiedList::slot);
  const VerifiedList& current = *std::prev(next);  // Both proofs have the same first list.
  const bool has_gap = next != known.lists.end() && next->previous != current.slot;
  const Confirmation confirmation =
      has_gap ? Confirmation::kByMajority : GetConfirmation(current.signers, end, proof, *verified);
  if (has_invented_list || confirmation == Confirmation::kNone) {
    return Status::Integrity("the head that you know shows that the keys were replaced at slot " +
                             std::to_string(current.slot) +
                             ", and no majority of the new keys confirms this proof: it may be "
                             "forged with retired keys");
  }
  verified->is_unconfirmed =
      verified->is_unconfirmed || confirmation == Confirmation::kByEarlierList;
  return RecordRetirement(known, next, restore != nullptr, verified);
}

}  // namespace cairn::chain
