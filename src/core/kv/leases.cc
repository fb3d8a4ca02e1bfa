#include "core/kv/leases.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/limits.h"

namespace cairn::kv {
namespace {

/// A walk reads up to this many member rows, and then the entries of their keys.
constexpr std::size_t kMembersAtATime = 512;

std::string LeaseKey(api::LeaseId id) { return "l" + OrderedU64(id); }

}  // namespace

std::string Leases::MemberKey(api::LeaseId id, std::string_view key) {
  return "m" + OrderedU64(id) + std::string(key);
}

Leases::Leases(Table* table, std::size_t few_keys) : table_(table), few_keys_(few_keys) {
  table->Scan("l", "m", [this](std::string_view key, std::string_view value) {
    Reader r(value);
    Lease lease;
    lease.seconds = r.U32();
    lease.keys = r.U32();
    lease.granted = r.U64();
    lease.swept = r.U64();
    lease.owner = r.Who();
    lease.kept = r.AtEnd() ? 0 : r.U32();
    CAIRN_CHECK(r.AtEnd(), "a lease in the state is whole");
    leases_.emplace(ParseOrderedU64(key.substr(1)), lease);
    ++owned_[lease.owner];
    return true;
  });
}

void Leases::Save(api::LeaseId id, const Lease& lease) {
  Writer w;
  w.U32(lease.seconds).U32(lease.keys).U64(lease.granted).U64(lease.swept);
  w.Raw(ViewOf(lease.owner.bytes));
  if (lease.kept != 0) {
    w.U32(lease.kept);
  }
  table_->Put(LeaseKey(id), w.bytes());
}

void Leases::BeginGeneration(api::LeaseId id) {
  constexpr std::size_t kRemembered = 4096;
  ++generation_;
  changed_.push_back(id);
  if (changed_.size() > kRemembered) {
    changed_.pop_front();
  }
}

bool Leases::HasRoomFor(const Author& owner) const {
  const auto owned = owned_.find(owner);
  return leases_.size() < kMaxLeases &&
         (owner.IsNone() || owned == owned_.end() || owned->second < kMaxLeases / kAuthorPart);
}

bool Leases::IsFor(const Request& request, api::LeaseId id) const {
  const auto lease = leases_.find(id);
  return lease != leases_.end() && (!request.own_leases || lease->second.owner == request.author);
}

bool Leases::Grant(const api::LeaseGrant& grant, Slot slot, const Author& owner) {
  const auto [place, added] =
      leases_.try_emplace(grant.id, Lease{grant.seconds, 0, slot, 0, owner});
  if (added) {
    ++owned_[owner];
    BeginGeneration(grant.id);
    Save(grant.id, place->second);
  }
  return added;
}

bool Leases::MakeRoom(api::LeaseId id, std::size_t keys, const Store& store, Slot slot) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) {
    return false;
  }
  if (lease->second.keys + keys > kMaxLeaseKeys && lease->second.swept != slot) {
    lease->second.swept = slot;
    KeyBudget whole;
    Forget(id, store, &whole);
    Save(id, lease->second);
  }
  return lease->second.keys + keys <= kMaxLeaseKeys;
}

void Leases::Attach(api::LeaseId id, std::string_view key) {
  CAIRN_CHECK(Has(id), "a key is attached to a lease that exists");
  const std::string member = MemberKey(id, key);
  if (!table_->Get(member)) {
    table_->Put(member, "");
    ++leases_.at(id).keys;
    Save(id, leases_.at(id));
  }
}

bool Leases::Walk(api::LeaseId id, const Store& store, KeyBudget* budget,
                  const VisitMember& visit) {
  const std::string prefix = MemberKey(id, "");
  // Without an upper bound, the scan would step over the tombstones of all later leases.
  const std::string end = api::EndOfPrefix(prefix);
  std::string from = std::exchange(next_member_, {}).value_or(prefix);
  while (!from.empty() && !budget->IsSpent()) {
    std::vector<std::string> members;
    std::string rest;
    const auto note = [&](std::string_view member, std::string_view /*value*/) {
      if (budget->IsSpent() || members.size() == kMembersAtATime) {
        rest = member;
        return false;
      }
      budget->SpendEntry(member.size());
      members.emplace_back(member.substr(prefix.size()));
      return true;
    };
    if (std::string gave_up = table_->ScanSome(from, end, note, {.most_erased = kMembersAtATime});
        !gave_up.empty()) {
      budget->Spend(kMembersAtATime);
      rest = std::move(gave_up);
    }
    const std::vector<std::optional<RecordHead>> heads = store.GetHeads(members, budget);
    for (std::size_t i = 0; i < members.size(); ++i) {
      const std::optional<RecordHead>& head = heads[i];
      visit(members[i], head && head->lease == id ? &*head : nullptr);
    }
    from = std::move(rest);
  }
  if (!from.empty()) {
    next_member_ = std::move(from);
  }
  return !next_member_;
}

bool Leases::Forget(api::LeaseId id, const Store& store, KeyBudget* budget) {
  return Walk(id, store, budget, [&](const std::string& key, const RecordHead* head) {
    if (head == nullptr) {
      table_->Erase(MemberKey(id, key));
      --leases_.at(id).keys;
    }
  });
}

bool Leases::Sweep(api::LeaseId id, const Store& store, KeyBudget* budget) {
  Lease& lease = leases_.at(id);
  if (!next_member_ && lease.keys < std::max(few_keys_, std::size_t{2} * lease.kept)) {
    return true;
  }
  if (!Forget(id, store, budget)) {
    return false;
  }
  lease.kept = lease.keys;
  Save(id, lease);
  return true;
}

std::optional<std::string> Leases::KeyOutside(api::LeaseId id,
                                              const std::vector<std::string>& prefixes,
                                              const Store& store) const {
  const std::string begin = MemberKey(id, "");
  const std::string end = api::EndOfPrefix(begin);
  std::vector<std::string> outside;
  std::optional<std::string> from = begin;
  const auto note = [&](std::string_view member, std::string_view /*value*/) {
    const std::string_view key = member.substr(begin.size());
    const auto prefix = std::ranges::find_if(
        prefixes, [key](const std::string& one) { return key.starts_with(one); });
    if (prefix != prefixes.end()) {
      from = api::EndOfPrefix(begin + *prefix);
      return false;
    }
    outside.emplace_back(key);
    return outside.size() <= kMaxLeaseKeys;
  };
  while (const std::optional<std::string> first = std::exchange(from, std::nullopt)) {
    if (*first < end) {
      table_->Scan(*first, end, note);
    }
  }
  if (outside.size() > kMaxLeaseKeys) {
    return outside.back();
  }
  const auto attached = std::ranges::find_if(outside, [&](const std::string& key) {
    const std::optional<RecordHead> head = store.GetHead(key);
    return head && head->lease == id;
  });
  return attached == outside.end() ? std::nullopt : std::optional(*attached);
}

bool Leases::End(api::LeaseId id, Store* store, Effects* effects, KeyBudget* budget) {
  const auto erase = [&](const std::string& key, const RecordHead* head) {
    table_->Erase(MemberKey(id, key));
    if (head != nullptr) {
      store->Erase(key);
      effects->Deleted(key, {head->created, head->version});
    }
  };
  if (!Walk(id, *store, budget, erase)) {
    return false;
  }
  if (const auto lease = leases_.find(id); lease != leases_.end()) {
    if (--owned_.at(lease->second.owner) == 0) {
      owned_.erase(lease->second.owner);
    }
    leases_.erase(lease);
    BeginGeneration(id);
  }
  table_->Erase(LeaseKey(id));
  return true;
}

}  // namespace cairn::kv
