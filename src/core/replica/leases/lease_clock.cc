#include "core/replica/leases/lease_clock.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// Bounds the time of a scan. Ten scans a second visit each lease within 0.2 s. A lease needs one
/// visit to start its TTL and one to expire, so it expires less than half a second late.
constexpr std::size_t kALook = kMaxLeases / 2;

Micros TimeOf(const kv::Leases::Lease& lease) { return lease.seconds * kSecond; }

}  // namespace

LeaseClock::Age& LeaseClock::Age::For(const kv::Leases::Lease& lease, Micros now) {
  if (granted != lease.granted) {
    *this = {lease.granted, now};
  }
  return *this;
}

void LeaseClock::NoteTime(Micros now) {
  if (now < latest_) {
    scans_.clear();
  }
  latest_ = std::max(latest_, now);
}

void LeaseClock::NoteChanges(const kv::Leases& leases, Micros now) {
  constexpr std::size_t kMaxScans = 16;  // New leases shift the ids at which scans begin.
  const std::deque<api::LeaseId>& changed = leases.changed();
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
    const Micros due = ages_[lease->first].For(lease->second, now).since + TimeOf(lease->second);
    for (auto& [start, scan] : scans_) {
      scan.due = std::min(scan.due, due);
    }
  }
}

void LeaseClock::Withdraw(const std::function<bool(api::LeaseId)>& is_sealed) {
  scans_.clear();
  std::erase_if(ages_, [&](const auto& age) {
    return age.second.ended_in == term_ && !is_sealed(age.first);
  });
}

std::vector<api::LeaseEnd> LeaseClock::Look(const kv::Leases& leases, Micros now,
                                            std::size_t most) {
  NoteTime(now);
  NoteChanges(leases, now);
  Scan& scan = scans_[next_];
  if (now < scan.due) {
    next_ = scan.next;
    return {};
  }
  scan.due = std::numeric_limits<Micros>::max();
  std::vector<api::LeaseEnd> overdue;
  auto lease = leases.all().lower_bound(next_);
  auto known = ages_.lower_bound(next_);  // Both maps are ordered by id, so walk them in step.
  for (std::size_t left = kALook; left > 0 && lease != leases.all().end(); --left, ++lease) {
    while (known != ages_.end() && known->first < lease->first) {
      known = ages_.erase(known);  // That lease has ended.
    }
    if (known == ages_.end() || known->first != lease->first) {
      known = ages_.try_emplace(known, lease->first);
    }
    Age& age = known++->second.For(lease->second, now);
    if (age.ended_in != term_ && age.At(now) >= TimeOf(lease->second) && most > 0) {
      most -= std::min<std::size_t>(most, 1 + lease->second.keys);
      age.ended_in = term_;
      overdue.push_back({lease->first, age.granted});
    }
    if (age.ended_in != term_) {
      scan.due = std::min(scan.due, age.since + TimeOf(lease->second));
    }
  }
  next_ = scan.next = lease == leases.all().end() ? 0 : lease->first;
  if (next_ == 0) {
    ages_.erase(known, ages_.end());
  }
  return overdue;
}

std::vector<api::LeaseState> LeaseClock::Answer(const api::LeaseCall& call,
                                                const kv::Leases& leases, Micros now) {
  NoteTime(now);
  std::vector<api::LeaseState> found;
  const auto add = [&](api::LeaseId id, const kv::Leases::Lease& lease) {
    Age& age = ages_[id].For(lease, now);
    if (age.ended_in != term_ && (call.owner.IsNone() || call.owner == lease.owner)) {
      age.since = call.renew && call.id == id ? now : age.since;
      found.push_back({id, lease.seconds, TimeOf(lease) - std::min(TimeOf(lease), age.At(now))});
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

void LeaseClock::Renew(api::LeaseId id, Micros now) {
  NoteTime(now);
  if (const auto known = ages_.find(id); known != ages_.end()) {
    known->second.since = now;
  }
}

void LeaseClock::Set(const LeaseAge& lease, Micros now) {
  NoteTime(now);
  scans_.clear();
  ages_.insert_or_assign(lease.id, Age{lease.granted, now - lease.age});
}

void LeaseClock::Credit(api::LeaseId id, Micros time, Micros now) {
  NoteTime(now);
  if (const auto known = ages_.find(id); known != ages_.end()) {
    known->second.since = std::min(now, known->second.since + time);
  }
}

AgePage LeaseClock::Page(api::LeaseId from, Micros now) const {
  AgePage page;
  auto known = ages_.lower_bound(from);
  for (; known != ages_.end() && page.ages.size() < kMostAges; ++known) {
    page.ages.push_back(
        {known->first, known->second.granted, std::min(known->second.At(now), kGreatestAge)});
  }
  page.next = known == ages_.end() ? 0 : known->first;
  return page;
}

}  // namespace cairn::replica
