#include "core/chain/known_head.h"

#include <algorithm>

#include "base/text/text.h"
#include "core/chain/fork.h"

namespace cairn::chain {
namespace {

Signers CommonKeys(Signers one, const Signers& other) {
  std::erase_if(one, [&other](const auto& signer) {
    return !other.contains(signer.first) || other.at(signer.first).key != signer.second.key;
  });
  return one;
}

/// Returns the first closing block in `restored` that cuts off the history of `other`, or null.
const ProvenList* FindRestore(const Proven& one, const Proven& other) {
  const auto found = std::ranges::find_if(one.lists, [&other](const ProvenList& list) {
    return list.accepted && list.shares_block && other.Lacks(list.slot, list.hash);
  });
  return found == one.lists.end() ? nullptr : &*found;
}

enum class Confirmation : std::uint8_t { kNone, kByEarlierList, kByMajority };

/// `keys` is the last list below the slot `end`. Counts signatures instead of comparing lists,
/// because a genuine proof for a client below cluster version 4 also omits later lists.
Confirmation ConfirmationBy(const Signers& keys, Slot end, const Proof& proof,
                            const Proven& proven) {
  const auto later = std::ranges::lower_bound(proven.lists, end, {}, &ProvenList::slot);
  const bool is_last_leg = later == proven.lists.end() || later->leg + 1 == proof.legs.size();
  const auto is_majority = [&](const Signers& counted, const Signers& all) {
    const Result<SignedHead> head = OpenHead(is_last_leg ? proof.head : proof.legs[later->leg].head,
                                             proven.head.head.origin, counted);
    return head.ok() && CheckQuorum(head.value(), all).ok();
  };
  if (later != proven.lists.end()) {
    // A genuine leg can span several lists, so that only an earlier list confirms it. A forgery by
    // a former majority looks the same.
    const Signers& earlier = proven.lists[later->confirmed_by].signers;
    return is_majority(keys, keys)                           ? Confirmation::kByMajority
           : is_majority(CommonKeys(earlier, keys), earlier) ? Confirmation::kByEarlierList
                                                             : Confirmation::kNone;
  }
  // Anybody can copy a genuine head's signatures, so the statement's signers must be current too.
  Signers current = CommonKeys(proven.signers, keys);
  std::erase_if(current, [&proof](const auto& signer) {
    return proof.statement && !proof.statement->signatures.contains(signer.first);
  });
  return is_majority(keys, keys) && (!proof.statement || current.size() >= QuorumOf(keys.size()))
             ? Confirmation::kByMajority
             : Confirmation::kNone;
}

/// Records the first key change after the proof's head. `next` points into `known.lists`.
Status NoteRetirement(const Proven& known, std::vector<ProvenList>::const_iterator next,
                      bool has_restore, Proven* proven) {
  const auto change = std::find_if(next, known.lists.end(), [&](const ProvenList& list) {
    return list.slot >= proven->head.head.size &&
           CommonKeys(list.signers, proven->signers).size() <
               std::max(list.signers.size(), proven->signers.size());
  });
  if (change == known.lists.end()) {
    return Status::Ok();
  }
  if (proven->retired == 0 || change->slot < proven->retired) {
    proven->retired = change->slot;
    proven->retired_time = change->time;
  }
  // Block times never decrease within one history (R11), whatever the clocks show.
  return has_restore || proven->block.time <= change->time
             ? Status::Ok()
             : Status::Integrity("its block is dated after its keys were retired at slot " +
                                 std::to_string(change->slot) + ": it is forged with retired keys");
}

}  // namespace

Status CheckAgainstKnownHead(const Proven& known, const Proof& proof, Proven* proven) {
  const Slot size = proven->head.head.size;
  const Slot known_size = known.head.head.size;
  const ProvenList* const restore = FindRestore(known, *proven);
  const Kinship kinship = known_size <= size ? Compare(known, *proven) : Compare(*proven, known);
  proven->is_older = size < known_size;
  proven->is_untied = kinship == Kinship::kUnknown || kinship == Kinship::kForked;
  if (restore == nullptr && FindRestore(*proven, known) == nullptr && kinship == Kinship::kForked) {
    return Status::Integrity("its history excludes the head of " + text::CountText(known_size) +
                             " blocks that you know: somebody rewrote the history");
  }
  const Slot end = restore == nullptr ? known_size : restore->slot;
  const ProvenList* unknown_recovery = nullptr;
  bool has_invented_list = false;
  for (const ProvenList& list : proven->lists) {
    const bool is_lacking = known.Lacks(list.slot, list.hash);
    has_invented_list = has_invented_list || (is_lacking && list.slot < end);
    if (list.accepted && (is_lacking || list.slot >= known_size)) {
      unknown_recovery = &list;
    }
  }
  // Of two conflicting restores, the later restore is the one in use.
  if (restore != nullptr &&
      (unknown_recovery == nullptr || unknown_recovery->time <= restore->time)) {
    proven->abandoned = restore->slot;
  }
  if (unknown_recovery != nullptr) {
    return Status::Ok();  // The user trusts keys that are newer than the known head.
  }
  const auto next =
      std::ranges::lower_bound(known.lists, std::min(end, size), {}, &ProvenList::slot);
  const ProvenList& current = *std::prev(next);  // Both proofs have the same first list.
  const bool has_gap = next != known.lists.end() && next->previous != current.slot;
  const Confirmation confirmation =
      has_gap ? Confirmation::kByMajority : ConfirmationBy(current.signers, end, proof, *proven);
  if (has_invented_list || confirmation == Confirmation::kNone) {
    return Status::Integrity("the head that you know shows that the keys were replaced at slot " +
                             std::to_string(current.slot) +
                             ", and no majority of the new keys confirms this proof: it may be "
                             "forged with retired keys");
  }
  proven->is_unconfirmed = proven->is_unconfirmed || confirmation == Confirmation::kByEarlierList;
  return NoteRetirement(known, next, restore != nullptr, proven);
}

}  // namespace cairn::chain
