#include "core/replica/leases/lease_clock.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// Bounds the time of a scan. Ten scans a second visit each lease within 0.2 s. A lease needs one
/// visit to start its TTL and one to expire, so it expires less than half a second late.
constexpr std::size_t kLeasesPerScan = kMaxLeases / 2;

Micros TtlOf(const kv::Leases::Lease& lease) { return lease.seconds * kSecond; }

}  // namespace

LeaseClock::Age& LeaseClock::Age::InitFor(const kv::Leases::Lease& lease, Micros now) {
  if (granted != lease.grant_slot) {
    *this = {lease.grant_slot, now};
  }
  return *this;
}

void LeaseClock::ObserveTime(Micros now) {
  if (now < max_time_) {
    scans_.clear();
  }
  max_time_ = std::max(max_time_, now);
}

void LeaseClock::ApplyChanges(const kv::Leases& leases, Micros now) {
  constexpr std::size_t kMaxScans = 16;  // New leases shift the ids at which scans begin.
  const std::deque<api::LeaseId>& changed = leases.changed_ids();
  const std::uint64_t count = leases.generation() - std::exchange(generation_, leases.generation());
  // If few leases are left unchanged, a scan costs less than a search for each change.
  if (count > std::min(changed.size(), leases.all().size() / 2) || scans_.size() > kMaxScans) {
    scans_.clear();
    return;
  }
  for (std::size_t i = changed.size() - count; i < changed.size(); ++i) {
    const auto lease = leases.all().find(changed[i]);
    if (lease == leases.all().end()) {
      ages_.erase(changed[i]);
      continue;
    }
    const Micros due =
        ages_[lease->first].InitFor(lease->second, now).renewed_at + TtlOf(lease->second);
    for (auto& [start, scan] : scans_) {
      scan.due = std::min(scan.due, due);
    }
  }
}

void LeaseClock::WithdrawRevokes(const std::function<bool(api::LeaseId)>& is_sealed) {
  scans_.clear();
  std::erase_if(ages_, [&](const auto& age) {
    return age.second.revoked_in_term == term_ && !is_sealed(age.first);
  });
}

std::vector<api::LeaseRevoke> LeaseClock::CollectExpired(const kv::Leases& leases, Micros now,
                                                         std::size_t budget) {
  ObserveTime(now);
  ApplyChanges(leases, now);
  Scan& scan = scans_[next_id_];
  if (now < scan.due) {
    next_id_ = scan.next;
    return {};
  }
  scan.due = std::numeric_limits<Micros>::max();
  std::vector<api::LeaseRevoke> expired;
  auto lease = leases.all().lower_bound(next_id_);
  auto known = ages_.lower_bound(next_id_);  // Both maps are ordered by id, so walk them in step.
  for (std::size_t left = kLeasesPerScan; left > 0 && lease != leases.all().end();
       --left, ++lease) {
    while (known != ages_.end() && known->first < lease->first) {
      known = ages_.erase(known);  // That lease has ended.
    }
    if (known == ages_.end() || known->first != lease->first) {
      known = ages_.try_emplace(known, lease->first);
    }
    Age& age = known++->second.InitFor(lease->second, now);
    if (age.revoked_in_term != term_ && age.At(now) >= TtlOf(lease->second) && budget > 0) {
      budget -= std::min<std::size_t>(budget, 1 + lease->second.keys);
      age.revoked_in_term = term_;
      expired.push_back({lease->first, age.granted});
    }
    if (age.revoked_in_term != term_) {
      scan.due = std::min(scan.due, age.renewed_at + TtlOf(lease->second));
    }
  }
  next_id_ = scan.next = lease == leases.all().end() ? 0 : lease->first;
  if (next_id_ == 0) {
    ages_.erase(known, ages_.end());
  }
  return expired;
}

std::vector<api::LeaseState> LeaseClock::Answer(const api::LeaseCall& call,
                                                const kv::Leases& leases, Micros now) {
  ObserveTime(now);
  std::vector<api::LeaseState> found;
  const auto add = [&](api::LeaseId id, const kv::Leases::Lease& lease) {
    Age& age = ages_[id].InitFor(lease, now);
    if (age.revoked_in_term != term_ && (call.owner.IsNone() || call.owner == lease.owner)) {
      age.renewed_at = call.renew && call.id == id ? now : age.renewed_at;
      found.push_back({id, lease.seconds, TtlOf(lease) - std::min(TtlOf(lease), age.At(now))});
    }
  };
  if (call.id != 0) {
    if (const auto lease = leases.all().find(call.id); lease != leases.all().end()) {
      add(lease->first, lease->second);
    }
    return found;
  }
  for (const auto& [id, lease] : leases.all()) {
    if (found.size() < api::kMaxListedLeases) {
      add(id, lease);
    }
  }
  return found;
}

void LeaseClock::Renew(api::LeaseId id, Micros now) {
  ObserveTime(now);
  if (const auto known = ages_.find(id); known != ages_.end()) {
    known->second.renewed_at = now;
  }
}

void LeaseClock::Set(const LeaseAge& lease, Micros now) {
  ObserveTime(now);
  scans_.clear();
  ages_.insert_or_assign(lease.id, Age{lease.granted, now - lease.age});
}

void LeaseClock::ReduceAge(api::LeaseId id, Micros time, Micros now) {
  ObserveTime(now);
  if (const auto known = ages_.find(id); known != ages_.end()) {
    known->second.renewed_at = std::min(now, known->second.renewed_at + time);
  }
}

AgePage LeaseClock::Page(api::LeaseId from, Micros now) const {
  AgePage page;
  auto known = ages_.lower_bound(from);
  for (; known != ages_.end() && page.ages.size() < kMaxAgesPerPage; ++known) {
    page.ages.push_back(
        {known->first, known->second.granted, std::min(known->second.At(now), kMaxLeaseAge)});
  }
  page.next = known == ages_.end() ? 0 : known->first;
  return page;
}

}  // namespace cairn::replica
