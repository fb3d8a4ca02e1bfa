#include "core/replica/proofs/signer_history.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "core/chain/head.h"
#include "core/chain/recovery.h"

namespace cairn::replica {
namespace {

const Request& FindIdentifyRequest(const Block& block) {
  const auto request = std::ranges::find_if(block.requests, IsIdentifyRequest);
  CAIRN_CHECK(request != block.requests.end(), "the state knows which blocks name signers");
  return *request;
}

/// Returns whether the request that produced `after` is the first list or a recovery of all
/// signers. A renewal does not count, because its proof needs the earlier heads to be kept.
bool ListsAllSigners(const Request& request, const SignerList& after) {
  if (chain::IsRenewal(request)) {
    return false;
  }
  const SignerList decoded = DecodeSigners(request.value).value();
  return after.regrouped ? decoded.recovery : decoded.signers.size() == after.signers.size();
}

std::size_t CountChangedKeys(const SignerList& before, const SignerList& after) {
  return static_cast<std::size_t>(std::ranges::count_if(before.signers, [&](const auto& signer) {
    return after.signers.at(signer.first).key != signer.second.key;
  }));
}

}  // namespace

KnownHeads ReadSigners(Slot last, const std::function<BlockPtr(Slot)>& read) {
  std::vector<std::pair<Slot, Request>> steps;
  KnownHeads known;
  for (Slot slot = last; slot != 0;) {
    const BlockPtr block = read(slot);
    if (block == nullptr) {
      return {.unreadable_slot = slot};
    }
    steps.emplace_back(slot, FindIdentifyRequest(*block));
    known.origin = chain::MakeOrigin(block->hash);
    slot = DecodeSigners(steps.back().second.value).value().last_slot;
  }
  SignerList list;
  std::ranges::reverse(steps);
  for (const auto& [slot, request] : steps) {
    list = SignersAfter(list, slot, request.value).value();
    known.lists.push_back(list);
    known.renewal_slot = chain::IsRenewal(request) ? slot : known.renewal_slot;
    if (ListsAllSigners(request, list)) {
      known.complete_slots.insert(slot);
    }
  }
  return known;
}

SignerHistory::SignerHistory(KnownHeads known, Slot applied)
    : origin_(std::move(known.origin)),
      lists_(std::move(known.lists)),
      renewal_slot_(known.renewal_slot),
      complete_lists_(std::move(known.complete_slots)) {
  for (std::size_t i = 0; i < lists_.size(); ++i) {
    keys_.Add(origin_, lists_[i]);
    RecordRegroup(i);
  }
  for (std::size_t i = 0; i < known.kept.size() && !lists_.empty(); ++i) {
    TryKeep(known.kept[i], applied);
  }
}

void SignerHistory::Add(const Block& block, const SignerList& list) {
  if (lists_.empty()) {
    origin_ = chain::MakeOrigin(block.hash);
  }
  lists_.push_back(list);
  keys_.Add(origin_, list);
  RecordRegroup(lists_.size() - 1);
  renewal_slot_ = chain::IsRenewal(FindIdentifyRequest(block)) ? list.last_slot : renewal_slot_;
  if (ListsAllSigners(FindIdentifyRequest(block), list)) {
    complete_lists_.insert(list.last_slot);
  }
}

std::size_t SignerHistory::KeyChanges() const {
  return static_cast<std::size_t>(
      lists_.end() - std::ranges::upper_bound(lists_, renewal_slot_, {}, &SignerList::last_slot));
}

std::optional<chain::Head> SignerHistory::VerifyHead(const std::string& note) const {
  const Result<chain::CheckedHead> checked = keys_.Check(note);
  return checked.ok() && checked->note == note && checked->IsSignedByAnyOf(lists_)
             ? std::optional(checked->head)
             : std::nullopt;
}

void SignerHistory::RecordRegroup(std::size_t index) {
  if (index > 0 && !HaveSameNodes(lists_[index - 1].signers, lists_[index].signers)) {
    regrouped_at_ = lists_[index].last_slot;
  }
}

const SignerList& SignerHistory::ListAt(Slot size) const {
  const auto after = std::ranges::lower_bound(lists_, size, {}, &SignerList::last_slot);
  CAIRN_CHECK(after != lists_.begin(), "a head comes after the first list of signers");
  return *std::prev(after);
}

const SignerList& SignerHistory::TrustedList() const {
  return kept_.empty() ? lists_.front() : ListAt(KeptSize());
}

const SignerKey* SignerHistory::KeyAt(NodeId node, Slot size) const {
  const Slot trusted = TrustedList().last_slot;
  for (const SignerList* list = &ListAt(size);; list = &ListAt(list->last_slot)) {
    if (const auto signer = list->signers.find(node); signer != list->signers.end()) {
      return &signer->second.key;
    }
    if (list->last_slot <= trusted) {
      return nullptr;
    }
  }
}

std::vector<SignerHistory::TrustPath> SignerHistory::TrustPaths(Slot size) const {
  const SignerList& trusted = TrustedList();
  const SignerList& last = ListAt(size);
  const auto path_from = [&last](const SignerList& first) {
    return last.regrouped && first.last_slot < last.last_slot ? TrustPath(&first, &last + 1)
                                                              : TrustPath(&first, 1);
  };
  const auto after = complete_lists_.lower_bound(size);
  if (after != complete_lists_.begin() && *std::prev(after) > trusted.last_slot) {
    return {path_from(trusted), path_from(ListAt(*std::prev(after) + 1))};
  }
  // A leader of release 0.2 lists only the changed keys that were reported to it.
  const auto next = std::ranges::upper_bound(lists_, trusted.last_slot, {}, &SignerList::last_slot);
  if (next != lists_.end() && next->last_slot < size && !next->regrouped &&
      chain::IsRecovery(CountChangedKeys(trusted, *next), trusted.signers.size())) {
    return {path_from(trusted), path_from(*next)};
  }
  return {path_from(trusted)};
}

bool SignerHistory::TryKeep(const std::string& note, Slot applied) {
  const Result<chain::SignedHead> unchecked = chain::VerifyHeadSignatures(note, origin_, {});
  const Slot size = unchecked.ok() ? unchecked->head.size : 0;
  if (size <= std::max(KeptSize(), lists_.front().last_slot) || size > applied + 1) {
    return false;
  }
  const chain::CheckedHead checked = keys_.Check(note).value();
  const auto has_signed = [&checked](const SignerList& list) {
    return checked.IsSignedByMajority(list);
  };
  const auto is_confirmed = [&has_signed](TrustPath path) {
    return std::ranges::all_of(path, has_signed);
  };
  if (!std::ranges::any_of(TrustPaths(size), is_confirmed)) {
    return false;
  }
  kept_.push_back({size, checked.note});
  return true;
}

}  // namespace cairn::replica
