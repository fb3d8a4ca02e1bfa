#include "replica/lease_clock.h"

#include <algorithm>

namespace cairn::replica {
namespace {

/// Leases that one look takes, which bounds its time: with ten looks a second, 100,000 leases are seen
/// within half a second.
constexpr std::size_t kALook = 20'000;

Micros TimeOf(const kv::Leases::Lease& lease) { return lease.seconds * kSecond; }

}  // namespace

LeaseClock::End& LeaseClock::EndOf(api::LeaseId id, const kv::Leases::Lease& lease, Micros now) {
  End& end = ends_[id];
  if (end.granted != lease.granted) {
    end = {lease.granted, now + TimeOf(lease)};
  }
  return end;
}

void LeaseClock::Withdraw(const std::function<bool(api::LeaseId)>& is_sealed) {
  std::erase_if(ends_,
                [&](const auto& end) { return end.second.at == 0 && !is_sealed(end.first); });
}

std::vector<api::LeaseEnd> LeaseClock::Look(const kv::Leases& leases, Micros now,
                                            std::size_t most) {
  std::vector<api::LeaseEnd> overdue;
  auto lease = leases.all().lower_bound(next_);
  for (std::size_t left = kALook; left > 0 && lease != leases.all().end(); --left, ++lease) {
    End& end = EndOf(lease->first, lease->second, now);
    if (end.at != 0 && end.at <= now && most > 0) {
      most -= std::min<std::size_t>(most, 1 + lease->second.keys);
      end.at = 0;
      overdue.push_back({lease->first, end.granted});
    }
  }
  next_ = lease == leases.all().end() ? 0 : lease->first;
  if (next_ == 0 && ends_.size() > leases.all().size()) {
    std::erase_if(ends_, [&leases](const auto& end) { return !leases.Has(end.first); });
  }
  return overdue;
}

std::vector<api::LeaseState> LeaseClock::Answer(const api::LeaseCall& call,
                                                const kv::Leases& leases, Micros now) {
  std::vector<api::LeaseState> found;
  const auto add = [&](api::LeaseId id, const kv::Leases::Lease& lease) {
    End& end = EndOf(id, lease, now);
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
