#include "core/replica/proofs/succession.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "core/chain/head.h"
#include "core/chain/recovery.h"

namespace cairn::replica {
namespace {

const Request& ListIn(const Block& block) {
  const auto request = std::ranges::find_if(block.requests, NamesSigners);
  CAIRN_CHECK(request != block.requests.end(), "the state knows which blocks name signers");
  return *request;
}

/// Returns whether the request that produced `after` is the first list or a recovery of all
/// signers. A renewal does not count, because its proof needs the earlier heads to be kept.
bool NamesAll(const Request& request, const SignerList& after) {
  if (chain::IsRenewal(request)) {
    return false;
  }
  const SignerList named = DecodeSigners(request.value).value();
  return after.regrouped ? named.recovery : named.signers.size() == after.signers.size();
}

std::size_t KeysChanged(const SignerList& before, const SignerList& after) {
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
      return {.missing = slot};
    }
    steps.emplace_back(slot, ListIn(*block));
    known.origin = chain::OriginOf(block->hash);
    slot = DecodeSigners(steps.back().second.value).value().last;
  }
  SignerList list;
  std::ranges::reverse(steps);
  for (const auto& [slot, request] : steps) {
    list = SignersAfter(list, slot, request.value).value();
    known.lists.push_back(list);
    known.renewed = chain::IsRenewal(request) ? slot : known.renewed;
    if (NamesAll(request, list)) {
      known.complete.insert(slot);
    }
  }
  return known;
}

Succession::Succession(KnownHeads known, Slot applied)
    : origin_(std::move(known.origin)),
      lists_(std::move(known.lists)),
      renewed_(known.renewed),
      complete_(std::move(known.complete)) {
  for (std::size_t i = 0; i < lists_.size(); ++i) {
    keys_.Add(origin_, lists_[i]);
    NoteRegrouping(i);
  }
  for (std::size_t i = 0; i < known.kept.size() && !lists_.empty(); ++i) {
    Keep(known.kept[i], applied);
  }
}

void Succession::Add(const Block& block, const SignerList& list) {
  if (lists_.empty()) {
    origin_ = chain::OriginOf(block.hash);
  }
  lists_.push_back(list);
  keys_.Add(origin_, list);
  NoteRegrouping(lists_.size() - 1);
  renewed_ = chain::IsRenewal(ListIn(block)) ? list.last : renewed_;
  if (NamesAll(ListIn(block), list)) {
    complete_.insert(list.last);
  }
}

std::size_t Succession::KeyChanges() const {
  return static_cast<std::size_t>(
      lists_.end() - std::ranges::upper_bound(lists_, renewed_, {}, &SignerList::last));
}

std::optional<chain::Head> Succession::HeadIfIntact(const std::string& note) const {
  const Result<chain::CheckedHead> checked = keys_.Check(note);
  return checked.ok() && checked->note == note && checked->IsSignedByAnyOf(lists_)
             ? std::optional(checked->head)
             : std::nullopt;
}

void Succession::NoteRegrouping(std::size_t place) {
  if (place > 0 && !HaveSameNodes(lists_[place - 1].signers, lists_[place].signers)) {
    regrouped_at_ = lists_[place].last;
  }
}

const SignerList& Succession::ListAt(Slot size) const {
  const auto after = std::ranges::lower_bound(lists_, size, {}, &SignerList::last);
  CAIRN_CHECK(after != lists_.begin(), "a head comes after the first list of signers");
  return *std::prev(after);
}

const SignerList& Succession::TrustedList() const {
  return kept_.empty() ? lists_.front() : ListAt(KeptSize());
}

const SignerKey* Succession::KeyAt(NodeId node, Slot size) const {
  const Slot trusted = TrustedList().last;
  for (const SignerList* list = &ListAt(size);; list = &ListAt(list->last)) {
    if (const auto signer = list->signers.find(node); signer != list->signers.end()) {
      return &signer->second.key;
    }
    if (list->last <= trusted) {
      return nullptr;
    }
  }
}

std::vector<Succession::Way> Succession::Vouchers(Slot size) const {
  const SignerList& trusted = TrustedList();
  const SignerList& last = ListAt(size);
  const auto from = [&last](const SignerList& first) {
    return last.regrouped && first.last < last.last ? Way(&first, &last + 1) : Way(&first, 1);
  };
  const auto behind = complete_.lower_bound(size);
  if (behind != complete_.begin() && *std::prev(behind) > trusted.last) {
    return {from(trusted), from(ListAt(*std::prev(behind) + 1))};
  }
  // A leader of release 0.2 lists only the changed keys that were reported to it.
  const auto next = std::ranges::upper_bound(lists_, trusted.last, {}, &SignerList::last);
  if (next != lists_.end() && next->last < size && !next->regrouped &&
      chain::IsRecovery(KeysChanged(trusted, *next), trusted.signers.size())) {
    return {from(trusted), from(*next)};
  }
  return {from(trusted)};
}

bool Succession::Keep(const std::string& note, Slot applied) {
  const Result<chain::SignedHead> unchecked = chain::OpenHead(note, origin_, {});
  const Slot size = unchecked.ok() ? unchecked->head.size : 0;
  if (size <= std::max(KeptSize(), lists_.front().last) || size > applied + 1) {
    return false;
  }
  const chain::CheckedHead checked = keys_.Check(note).value();
  const auto has_signed = [&checked](const SignerList& list) {
    return checked.IsSignedByMajority(list);
  };
  const auto vouches = [&has_signed](Way way) { return std::ranges::all_of(way, has_signed); };
  if (!std::ranges::any_of(Vouchers(size), vouches)) {
    return false;
  }
  kept_.push_back({size, checked.note});
  return true;
}

}  // namespace cairn::replica
