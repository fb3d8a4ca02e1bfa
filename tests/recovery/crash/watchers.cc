#include "recovery/crash/watchers.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

#include "api/transaction_format.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "client/recipes/lease_keeper.h"

namespace cairn::crash {
namespace {

constexpr Micros kTimeout = 4'000'000;
/// The longest life of a lease is a tenth of it.
constexpr Micros kPatience = 60 * kSecond;
constexpr int kMostAttempts = 4;

}  // namespace

Watchers::Watchers(config::Cluster cluster, std::uint64_t seed, std::ostream* out)
    : cluster_(std::move(cluster)), seed_(seed), out_(out) {
  for (std::size_t i = 0; i < kHolders; ++i) {
    holders_.emplace_back([this, i] { Hold(i); });
  }
  for (std::size_t i = 0; i < kWatchers; ++i) {
    watchers_.emplace_back([this, i] { Watch(i); });
  }
}

Watchers::~Watchers() {
  holding_ = false;
  stopping_ = true;
  Join(&holders_);
  Join(&watchers_);
}

void Watchers::Join(std::vector<std::thread>* threads) {
  for (std::thread& thread : *threads) {
    thread.join();
  }
  threads->clear();
}

Revision Watchers::Watched() const {
  Revision least = kNever;
  for (const std::atomic<Revision>& revision : watched_) {
    least = std::min(least, revision.load());
  }
  return least;
}

bool Watchers::Finish(const config::Cluster& cluster) {
  holding_ = false;
  Join(&holders_);
  client::Client client(cluster, {.timeout = kTimeout}, client::RealEnvironment(cluster));
  const Micros until = system::MonotonicNow() + kPatience;
  for (bool ended = false; !ended;) {
    const client::OperationResult left = client.AskLease({});
    ended = left.ok() && api::DecodeLeases(left.value).empty();
    if (system::MonotonicNow() > until) {
      return false;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(ended ? 0 : 50));
  }
  const client::OperationResult now = client.ReadRevision("");
  last_ = now.ok() ? now.revision : 0;
  Join(&watchers_);
  return now.ok();
}

void Watchers::Watch(std::size_t index) {
  const NodeId first = cluster_.nodes[index % cluster_.nodes.size()].id;
  client::Client client(cluster_, {.timeout = kTimeout, .preferred = first},
                        client::RealEnvironment(cluster_));
  for (api::RangeCall all; all.revision < last_ && !stopping_;) {
    const client::OperationResult next = client.NextChanges(&all);
    if (next.code == Code::kCompacted) {
      Write({.watcher = index, .revision = next.revision, .gap = true});
      all = {.revision = next.revision - 1};
    }
    for (const api::Entry& change : next.range.entries) {
      Write({.watcher = index,
             .revision = change.revision,
             .slot = change.slot,
             .key = change.key,
             .value = change.deleted() ? "" : NameOf(change.value)});
    }
    watched_.at(index) = all.revision;
  }
}

void Watchers::Hold(std::size_t index) {
  client::Client client(cluster_, {.timeout = kTimeout}, client::RealEnvironment(cluster_));
  std::mt19937_64 random(seed_ * 1000 + index);
  while (holding_) {
    client.SetTimeout(kTimeout);
    const std::uint32_t seconds = 2 + random() % 4;
    client::LeaseKeeper lease(seconds, &client);
    if (!lease.Grant().ok()) {
      continue;
    }
    for (const char* name : {"a", "b"}) {  // both are deleted at one revision
      TakeTurn(client, "held-" + text::ClientText(lease.id()) + name, lease.id());
    }
    const Micros ends = system::MonotonicNow() + random() % (10 * kSecond);
    while (holding_ && system::MonotonicNow() < ends && lease.Poll()) {
      std::this_thread::sleep_for(std::chrono::microseconds(client::LeaseKeeper::kPollInterval));
    }
    // A third of its life follows on the time at which its holder takes it for lost.
    Write({.lease = lease.id(),
           .until = system::WallNow() - system::MonotonicNow() + lease.LostAt() +
                    seconds * kSecond / 3});
  }
}

void Watchers::TakeTurn(client::Client& client, const std::string& key, api::LeaseId lease) {
  Revision turn = 0;
  for (int attempt = 0; attempt < kMostAttempts; ++attempt) {
    const std::string name = key + "-" + std::to_string(attempt);
    const api::Transaction transaction{
        .compares = {api::RevisionIs(kTurnKey, turn)},
        .then = {api::TxnPut{.key = key, .value = ValueOf(name, 0), .lease = lease},
                 api::TxnPut{.key = kTurnKey, .value = ValueOf(name, 0)}},
        .otherwise = {api::TxnGet{.keys = {kTurnKey, {}}}}};
    const client::OperationResult result =
        client.Do({Op::kTxn, {}, api::EncodeTransaction(transaction)});
    if (!client::IsDecided(result.code)) {
      return;
    }
    Write({.revision = result.ok() ? result.revision : 0, .value = name, .told = true});
    const Result<api::TxnResult> read = api::DecodeResult(result.value);
    if (result.code != Code::kConditionFailed || !read.ok()) {
      return;
    }
    const api::Entry& other = read->parts.at(0).entries.at(0);
    turn = other.revision;
    Write({.revision = turn, .value = NameOf(other.value), .told = true});
  }
}

void Watchers::Write(const Seen& seen) {
  const std::string line = LineOf(seen);
  const std::lock_guard guard(mutex_);
  *out_ << line << '\n';
}

}  // namespace cairn::crash
