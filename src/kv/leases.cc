#include "kv/leases.h"

#include "common/check.h"
#include "common/coding.h"
#include "common/limits.h"

namespace cairn::kv {
namespace {

std::string LeaseKey(api::LeaseId id) { return "l" + OrderedU64(id); }

}  // namespace

std::string Leases::MemberKey(api::LeaseId id, std::string_view key) {
  return "m" + OrderedU64(id) + std::string(key);
}

Leases::Leases(Table* table) : table_(table) {
  table->Scan("l", "m", [this](std::string_view key, std::string_view value) {
    Reader r(value);
    Lease lease;
    lease.seconds = r.U32();
    lease.keys = r.U32();
    lease.granted = r.U64();
    lease.swept = r.U64();
    lease.owner = r.Who();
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
  table_->Put(LeaseKey(id), w.bytes());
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
    for (const std::string& key : Members(id)) {
      const std::optional<RecordHead> head = store.GetHead(key);
      if (!head || head->lease != id) {
        table_->Erase(MemberKey(id, key));
        --lease->second.keys;
      }
    }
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

std::vector<std::string> Leases::Members(api::LeaseId id) const {
  std::vector<std::string> members;
  const std::string prefix = MemberKey(id, "");
  // Without its end, the scan would step over the erased members of all later leases.
  table_->Scan(prefix, api::EndOfPrefix(prefix), [&](std::string_view member, std::string_view) {
    members.emplace_back(member.substr(prefix.size()));
    return true;
  });
  return members;
}

std::vector<std::string> Leases::KeysOf(api::LeaseId id, const Store& store) const {
  std::vector<std::string> keys = Members(id);
  std::erase_if(keys, [&](const std::string& key) {
    const std::optional<RecordHead> head = store.GetHead(key);
    return !head || head->lease != id;
  });
  return keys;
}

std::vector<std::string> Leases::End(api::LeaseId id, Store* store) {
  std::vector<std::string> deleted;
  for (const std::string& key : Members(id)) {
    table_->Erase(MemberKey(id, key));
    const std::optional<RecordHead> head = store->GetHead(key);
    if (head && head->lease == id) {
      store->Delete(key);
      deleted.push_back(key);
    }
  }
  if (const auto lease = leases_.find(id); lease != leases_.end()) {
    if (--owned_.at(lease->second.owner) == 0) {
      owned_.erase(lease->second.owner);
    }
    leases_.erase(lease);
  }
  table_->Erase(LeaseKey(id));
  return deleted;
}

}  // namespace cairn::kv
