#include "replica/succession.h"

#include <algorithm>
#include <utility>

#include "chain/head.h"
#include "chain/recovery.h"
#include "common/check.h"

namespace cairn::replica {
namespace {

const std::string& ListIn(const Block& block) {
  const auto request = std::ranges::find_if(block.requests, NamesSigners);
  CAIRN_CHECK(request != block.requests.end(), "the state knows which blocks name signers");
  return request->value;
}

bool NamesAll(std::string_view value, const SignerList& after) {
  return DecodeSigners(value).value().signers.size() == after.signers.size();
}

std::size_t KeysChanged(const SignerList& before, const SignerList& after) {
  return static_cast<std::size_t>(std::ranges::count_if(before.signers, [&](const auto& signer) {
    return after.signers.at(signer.first).key != signer.second.key;
  }));
}

}  // namespace

KnownHeads ReadSigners(Slot last, const std::function<BlockPtr(Slot)>& read) {
  std::vector<std::pair<Slot, std::string>> steps;
  KnownHeads known;
  for (Slot slot = last; slot != 0;) {
    const BlockPtr block = read(slot);
    if (block == nullptr) {
      return {.missing = slot};
    }
    steps.emplace_back(slot, ListIn(*block));
    known.origin = chain::OriginOf(block->hash);
    slot = DecodeSigners(steps.back().second).value().last;
  }
  SignerList list;
  std::ranges::reverse(steps);
  for (const auto& [slot, value] : steps) {
    list = SignersAfter(list, slot, value).value();
    known.lists.push_back(list);
    if (NamesAll(value, list)) {
      known.complete.insert(slot);
    }
  }
  return known;
}

Succession::Succession(KnownHeads known, Slot applied)
    : origin_(std::move(known.origin)),
      lists_(std::move(known.lists)),
      complete_(std::move(known.complete)) {
  for (std::size_t i = 0; i < known.kept.size() && !lists_.empty(); ++i) {
    Keep(known.kept[i], applied);
  }
}

void Succession::Add(const Block& block, const SignerList& list) {
  if (lists_.empty()) {
    origin_ = chain::OriginOf(block.hash);
  }
  lists_.push_back(list);
  if (NamesAll(ListIn(block), list)) {
    complete_.insert(list.last);
  }
}

const SignerList& Succession::ListAt(Slot size) const {
  const auto after = std::ranges::lower_bound(lists_, size, {}, &SignerList::last);
  CAIRN_CHECK(after != lists_.begin(), "a head comes after the first list of signers");
  return *std::prev(after);
}

std::vector<const SignerList*> Succession::Vouchers(Slot size) const {
  const SignerList& trusted = kept_.empty() ? lists_.front() : ListAt(KeptSize());
  const auto behind = complete_.lower_bound(size);
  if (behind != complete_.begin() && *std::prev(behind) > trusted.last) {
    return {&trusted, &ListAt(*std::prev(behind) + 1)};
  }
  // A leader of release 3b89c5c names only the changed keys that it hears of.
  const auto next = std::ranges::upper_bound(lists_, trusted.last, {}, &SignerList::last);
  if (next != lists_.end() && next->last < size &&
      chain::IsRecovery(KeysChanged(trusted, *next), trusted.signers.size())) {
    return {&trusted, &*next};
  }
  return {&trusted};
}

bool Succession::Keep(const std::string& note, Slot applied) {
  const Result<chain::SignedHead> unchecked = chain::OpenHead(note, origin_, {});
  const Slot size = unchecked.ok() ? unchecked->head.size : 0;
  if (size <= std::max(KeptSize(), lists_.front().last) || size > applied + 1) {
    return false;
  }
  const auto vouches = [&](const SignerList* list) {
    const Result<chain::SignedHead> head = chain::OpenHead(note, origin_, list->signers);
    return head.ok() && chain::CheckQuorum(head.value(), list->signers).ok();
  };
  // A verifier refuses a head for one wrong line of a key that he knows.
  if (!std::ranges::any_of(Vouchers(size), vouches) ||
      !chain::OpenHead(note, origin_, ListAt(size).signers).ok()) {
    return false;
  }
  kept_.push_back({size, note});
  return true;
}

}  // namespace cairn::replica
