#include "replica/lease_clock.h"

#include <algorithm>

#include "common/limits.h"

namespace cairn::replica {
namespace {

/// Leases that one look takes, which bounds its time. With ten looks a second, each lease is seen within
/// 0.2 s: once to start its time and once to end it, so it ends less than half a second late.
constexpr std::size_t kALook = kMaxLeases / 2;

Micros TimeOf(const kv::Leases::Lease& lease) { return lease.seconds * kSecond; }

}  // namespace

LeaseClock::End& LeaseClock::End::For(const kv::Leases::Lease& lease, Micros now) {
  if (granted != lease.granted) {
    *this = {lease.granted, now + TimeOf(lease)};
  }
  return *this;
}

void LeaseClock::Withdraw(const std::function<bool(api::LeaseId)>& is_sealed) {
  std::erase_if(ends_,
                [&](const auto& end) { return end.second.at == 0 && !is_sealed(end.first); });
}

std::vector<api::LeaseEnd> LeaseClock::Look(const kv::Leases& leases, Micros now,
                                            std::size_t most) {
  std::vector<api::LeaseEnd> overdue;
  auto lease = leases.all().lower_bound(next_);
  auto known = ends_.lower_bound(next_);  // Both are in the order of ids, so nothing is searched.
  for (std::size_t left = kALook; left > 0 && lease != leases.all().end(); --left, ++lease) {
    while (known != ends_.end() && known->first < lease->first) {
      known = ends_.erase(known);  // That lease has ended.
    }
    if (known == ends_.end() || known->first != lease->first) {
      known = ends_.try_emplace(known, lease->first);
    }
    End& end = known++->second.For(lease->second, now);
    if (end.at != 0 && end.at <= now && most > 0) {
      most -= std::min<std::size_t>(most, 1 + lease->second.keys);
      end.at = 0;
      overdue.push_back({lease->first, end.granted});
    }
  }
  next_ = lease == leases.all().end() ? 0 : lease->first;
  if (next_ == 0) {
    ends_.erase(known, ends_.end());
  }
  return overdue;
}

std::vector<api::LeaseState> LeaseClock::Answer(const api::LeaseCall& call,
                                                const kv::Leases& leases, Micros now) {
  std::vector<api::LeaseState> found;
  const auto add = [&](api::LeaseId id, const kv::Leases::Lease& lease) {
    End& end = ends_[id].For(lease, now);
    if (end.at != 0 && (call.owner.IsNone() || call.owner == lease.owner)) {
      end.at = call.renew && call.id == id ? now + TimeOf(lease) : end.at;
      found.push_back({id, lease.seconds, end.at > now ? end.at - now : 0});
    }
  };
  if (call.id != 0) {
    if (const auto lease = leases.all().find(call.id); lease != leases.all().end()) {
      add(lease->first, lease->second);
    }
    return found;
  }
  for (const auto& [id, lease] : leases.all()) {
    if (found.size() < api::kMostListedLeases) {
      add(id, lease);
    }
  }
  return found;
}

}  // namespace cairn::replica
