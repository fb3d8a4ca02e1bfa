#include "core/kv/leases.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/limits.h"

namespace cairn::kv {
namespace {

/// A walk reads up to this many member rows, and then the entries of their keys.
constexpr std::size_t kMemberBatchSize = 512;

std::string LeaseKey(api::LeaseId id) { return "l" + OrderedU64(id); }

}  // namespace

std::string Leases::MemberKey(api::LeaseId id, std::string_view key) {
  return "m" + OrderedU64(id) + std::string(key);
}

Leases::Leases(Table* table, std::size_t min_sweep_keys)
    : table_(table), min_sweep_keys_(min_sweep_keys) {
  table->Scan("l", "m", [this](std::string_view key, std::string_view value) {
    Reader r(value);
    Lease lease;
    lease.seconds = r.U32();
    lease.keys = r.U32();
    lease.grant_slot = r.U64();
    lease.last_sweep_slot = r.U64();
    lease.owner = r.Who();
    lease.keys_after_sweep = r.AtEnd() ? 0 : r.U32();
    CAIRN_CHECK(r.AtEnd(), "a lease in the state is whole");
    leases_.emplace(ParseOrderedU64(key.substr(1)), lease);
    ++leases_per_owner_[lease.owner];
    return true;
  });
}

void Leases::Save(api::LeaseId id, const Lease& lease) {
  Writer w;
  w.U32(lease.seconds).U32(lease.keys).U64(lease.grant_slot).U64(lease.last_sweep_slot);
  w.Raw(ViewOf(lease.owner.bytes));
  if (lease.keys_after_sweep != 0) {
    w.U32(lease.keys_after_sweep);
  }
  table_->Put(LeaseKey(id), w.bytes());
}

void Leases::BeginGeneration(api::LeaseId id) {
  constexpr std::size_t kMaxChangedIds = 4096;
  ++generation_;
  changed_ids_.push_back(id);
  if (changed_ids_.size() > kMaxChangedIds) {
    changed_ids_.pop_front();
  }
}

bool Leases::CanGrant(const Author& owner) const {
  const auto owned = leases_per_owner_.find(owner);
  return leases_.size() < kMaxLeases && (owner.IsNone() || owned == leases_per_owner_.end() ||
                                         owned->second < kMaxLeases / kAuthorPart);
}

bool Leases::IsUsableBy(const Request& request, api::LeaseId id) const {
  const auto lease = leases_.find(id);
  return lease != leases_.end() && (!request.own_leases || lease->second.owner == request.author);
}

bool Leases::Grant(const api::LeaseGrant& grant, Slot slot, const Author& owner) {
  const auto [it, added] = leases_.try_emplace(grant.id, Lease{grant.seconds, 0, slot, 0, owner});
  if (added) {
    ++leases_per_owner_[owner];
    BeginGeneration(grant.id);
    Save(grant.id, it->second);
  }
  return added;
}

bool Leases::EnsureCapacity(api::LeaseId id, std::size_t keys, const Store& store, Slot slot) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) {
    return false;
  }
  if (lease->second.keys + keys > kMaxLeaseKeys && lease->second.last_sweep_slot != slot) {
    lease->second.last_sweep_slot = slot;
    KeyBudget unlimited;
    EraseStaleMembers(id, store, &unlimited);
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

bool Leases::WalkMembers(api::LeaseId id, const Store& store, KeyBudget* budget,
                         const MemberVisitor& visit) {
  const std::string prefix = MemberKey(id, "");
  // Without an upper bound, the scan would step over the tombstones of all later leases.
  const std::string end = api::EndOfPrefix(prefix);
  std::string from = std::exchange(next_member_, {}).value_or(prefix);
  while (!from.empty() && !budget->IsSpent()) {
    std::vector<std::string> members;
    std::string rest;
    const auto collect = [&](std::string_view member, std::string_view /*value*/) {
      if (budget->IsSpent() || members.size() == kMemberBatchSize) {
        rest = member;
        return false;
      }
      budget->SpendEntry(member.size());
      members.emplace_back(member.substr(prefix.size()));
      return true;
    };
    if (std::string stopped_at =
            table_->ScanSome(from, end, collect, {.most_erased = kMemberBatchSize});
        !stopped_at.empty()) {
      budget->Spend(kMemberBatchSize);
      rest = std::move(stopped_at);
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

bool Leases::EraseStaleMembers(api::LeaseId id, const Store& store, KeyBudget* budget) {
  return WalkMembers(id, store, budget, [&](const std::string& key, const RecordHead* head) {
    if (head == nullptr) {
      table_->Erase(MemberKey(id, key));
      --leases_.at(id).keys;
    }
  });
}

bool Leases::Sweep(api::LeaseId id, const Store& store, KeyBudget* budget) {
  Lease& lease = leases_.at(id);
  if (!next_member_ &&
      lease.keys < std::max(min_sweep_keys_, std::size_t{2} * lease.keys_after_sweep)) {
    return true;
  }
  if (!EraseStaleMembers(id, store, budget)) {
    return false;
  }
  lease.keys_after_sweep = lease.keys;
  Save(id, lease);
  return true;
}

std::optional<std::string> Leases::FindKeyOutside(api::LeaseId id, const api::KeyRanges& ranges,
                                                  const Store& store) const {
  const std::string begin = MemberKey(id, "");
  const std::string end = api::EndOfPrefix(begin);
  std::vector<std::string> outside;
  std::optional<std::string> from = begin;
  const auto collect = [&](std::string_view member, std::string_view /*value*/) {
    const std::string_view key = member.substr(begin.size());
    if (const api::KeyRange* const range = ranges.Find(key)) {
      from = range->to.empty() ? end : begin + range->to;
      return false;
    }
    outside.emplace_back(key);
    return outside.size() <= kMaxLeaseKeys;
  };
  while (const std::optional<std::string> first = std::exchange(from, std::nullopt)) {
    if (*first < end) {
      table_->Scan(*first, end, collect);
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

bool Leases::Revoke(api::LeaseId id, Store* store, EffectsRecorder* effects, KeyBudget* budget) {
  const auto erase = [&](const std::string& key, const RecordHead* head) {
    table_->Erase(MemberKey(id, key));
    if (head != nullptr) {
      store->Erase(key);
      effects->AddDeletedKey(key, {head->created, head->version});
    }
  };
  if (!WalkMembers(id, *store, budget, erase)) {
    return false;
  }
  if (const auto lease = leases_.find(id); lease != leases_.end()) {
    if (--leases_per_owner_.at(lease->second.owner) == 0) {
      leases_per_owner_.erase(lease->second.owner);
    }
    leases_.erase(lease);
    BeginGeneration(id);
  }
  table_->Erase(LeaseKey(id));
  return true;
}

}  // namespace cairn::kv
