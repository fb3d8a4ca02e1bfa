#include "crashtest/fault_injection.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "base/system/clock.h"

namespace cairn::crashtest {
namespace {

using LeaseList = std::vector<api::LeaseState>;

constexpr Micros kOutcomeTimeout = 60 * kSecond;
/// A client often renews a new lease before it attaches a key, so it gets this long to attach one.
constexpr Micros kLeaseAttachDelay = kSecond / 10;
constexpr std::uint32_t kAllPorts = ~0U;

bool IsShortLease(const api::LeaseState& lease) { return lease.seconds <= kMaxAwaitedTtlSeconds; }

class FaultInjection {
 public:
  FaultInjection(const std::set<api::LeaseId>& setup_leases, RunDriver* driver)
      : setup_leases_(setup_leases),
        driver_(*driver),
        options_(driver->options),
        run_(driver->run),
        plan_(driver->cluster.plan),
        call_(*run_.mutable_calls(static_cast<int>(run_.point()))) {}

  void Inject(Fault fault) {
    switch (fault) {
      case Fault::kBefore:
        return CrashNode();
      case Fault::kAfter:
        // A client that retries without backoff gives up while the node restarts, but gets through
        // if only the connections are cut.
        run_.set_needs_variant(true);
        LoseReply();
        return run_.is_variant() ? DisconnectClients("the connections are cut") : CrashNode();
      case Fault::kTimeout:
        plan_.set_times_out(true);
        Release(Interception::HOLD_REPLY);
        return driver_.WaitForApplication(kOutcomeTimeout,
                                          [this] { return call_.has_timed_out(); });
      case Fault::kKill:
        LoseReply();
        return KillApplication();
      case Fault::kLease:
        return ExpireLeases();
      case Fault::kWatch:
      case Fault::kCompact:
        return BreakWatches(fault == Fault::kCompact);
      case Fault::kLateWatch:
        driver_.WaitForApplication(options_.settle / 2);
        return AddNote("the delayed watch starts now");
      case Fault::kStall:
        return Stall();
      case Fault::kOutage:
        return LoseNode(/*freezes=*/false);
      case Fault::kFreeze:
        return options_.endpoints > 1 ? LoseNode(/*freezes=*/true) : SilenceConnections();
      case Fault::kRollBack:
        return RollBack();
      case Fault::kStale:
        return Release(Interception::SERVE_STALE);
      case Fault::kLate:
      case Fault::kOvertake:
        return DelayWrite(fault == Fault::kOvertake);
    }
  }

 private:
  void AddNote(const std::string& text) { driver_.log.AddNote(text); }

  /// Returns true if any call at or after `index` satisfies the predicate.
  template <typename Predicate>
  [[nodiscard]] bool HasCallFrom(int index, const Predicate& predicate) const {
    return std::any_of(run_.calls().begin() + index, run_.calls().end(), predicate);
  }

  /// Lets the held call proceed, and waits until the engine has answered it.
  void Release(Interception::Action action) {
    plan_.set_action(action);
    // A port drops the read of a disconnected client, so an outcome may never arrive.
    driver_.Wait(kOutcomeTimeout, [this] { return !call_.outcome().empty(); });
  }

  void LoseReply() {
    Release(Interception::HOLD_REPLY);
    call_.set_outcome(call_.outcome() + "; the reply was lost");
  }

  void CrashNode() {
    AddNote("the node crashes, and restarts");
    driver_.Try([this] { return driver_.cluster.CrashAndRestart(); });
  }

  void DisconnectClients(const char* note) {
    AddNote(note);
    driver_.Try([this] { return driver_.cluster.DisconnectClients(); });
  }

  /// Waits until the short leases have expired, and removes all ended leases from the list.
  void AwaitExpiry(LeaseList* leases) {
    Micros longest = 0;
    for (const api::LeaseState& lease : *leases) {
      longest = std::max(longest, IsShortLease(lease) ? lease.seconds * kSecond : 0);
    }
    int seen = static_cast<int>(run_.point());
    driver_.WaitForApplication(longest + 5 * kSecond, [&] {
      for (; seen < run_.calls_size(); ++seen) {
        if (const CallRecord& end = run_.calls(seen); end.kind() == LEASE_END) {
          std::erase_if(*leases, [&end](const auto& lease) { return lease.id == end.lease(); });
        }
      }
      return std::ranges::none_of(*leases, IsShortLease);
    });
    const LeaseList live = driver_.ListLeases();  // The application may have revoked some.
    std::erase_if(*leases, [&live](const api::LeaseState& lease) {
      return std::ranges::count(live, lease.id, &api::LeaseState::id) == 0;
    });
  }

  void KillApplication() {
    Application& application = driver_.application;
    const bool has_services = !options_.services.empty();
    application.Kill();
    driver_.PollUntil([&] {
      return has_services ? !application.has_running_service() : !application.is_running();
    });
    DisconnectClients(has_services ? "the services are killed" : "the command is killed");
    plan_.set_action(Interception::SERVE);
    driver_.Poll();
    LeaseList leases = driver_.ListLeases();
    std::erase_if(leases, [this](const auto& lease) { return setup_leases_.contains(lease.id); });
    run_.set_needs_variant(!leases.empty());
    if (!run_.is_variant()) {
      driver_.Revoke(std::exchange(leases, {}), "before the restart");
    }
    AddNote(leases.empty() ? "the application starts again"
                           : "the application starts again, while its old leases still exist");
    const int restart = run_.calls_size();
    has_services ? application.RestartServices() : driver_.StartCommand();
    if (leases.empty()) {
      return;
    }
    driver_.WaitForApplication(options_.timeout, [&] {
      return HasCallFrom(restart, [](const CallRecord& call) { return !call.name().empty(); });
    });
    driver_.WaitForApplication(options_.settle);
    AwaitExpiry(&leases);
    // The application may wait for a lease, unless that takes longer than a whole run may.
    Micros longest = 0;
    for (const api::LeaseState& lease : leases) {
      const Micros ttl = lease.seconds * kSecond;
      longest = ttl <= options_.timeout ? std::max(longest, ttl) : longest;
    }
    driver_.Wait(longest, [this] { return driver_.HasCommandEnded(); });
    driver_.WaitForApplication(options_.settle);
    driver_.orphaned_leases = leases;
    driver_.restart_index = restart;
  }

  void ExpireLeases() {
    const bool is_keep_alive = call_.kind() == KEEP_ALIVE;
    LeaseList leases = driver_.ListLeases();
    std::erase_if(leases, [&](const api::LeaseState& lease) {
      return is_keep_alive ? lease.id != call_.lease()
                           : driver_.log.exempt_leases.contains(lease.id);
    });
    if (!is_keep_alive && !driver_.log.exempt_leases.empty()) {
      driver_.Intervene("the test spares the long leases of the set-up");
    }
    if (leases.empty()) {
      return run_.set_skipped("the lease ended before the call");
    }
    for (const api::LeaseState& lease : leases) {
      plan_.add_held_leases(lease.id);
    }
    driver_.Wait(is_keep_alive ? kLeaseAttachDelay : 0, nullptr);
    if (!run_.is_variant()) {
      AwaitExpiry(&leases);
      // In real life, rivals see the holder's keys before a long lease ends.
      driver_.WaitForApplication(leases.empty() ? 0 : options_.settle);
    }
    if (is_keep_alive && !run_.is_variant() && !leases.empty() &&
        (std::ranges::any_of(leases, IsShortLease) ||
         (options_.services.empty() && driver_.HasCommandEnded()))) {
      run_.set_skipped("the command ended before its lease");
      run_.set_needs_variant(true);
      return;
    }
    for (const api::LeaseState& lease : leases) {
      run_.set_revoked_ttl(std::max(run_.revoked_ttl(), lease.seconds));
    }
    driver_.Revoke(leases, "instead of waiting for its end");
    plan_.clear_held_leases();
    plan_.set_action(is_keep_alive ? Interception::SERVE : Interception::HOLD);
    driver_.WaitForApplication(options_.settle);
    if (!is_keep_alive) {
      AddNote(fmt::format("write {} is released now", call_.number()));
      Release(Interception::SERVE);
    }
  }

  void BreakWatches(bool compacts) {
    AddNote("all watches break");
    plan_.set_breaks_watches(true);
    Release(Interception::SERVE);
    driver_.WaitForApplication(options_.settle / 2);
    const bool has_etcd_watch = HasCallFrom(0, [](const CallRecord& call) {
      return call.kind() == WATCH && call.port() != NATIVE_PORT;
    });
    driver_.Try([&] { return compacts ? driver_.cluster.Compact(has_etcd_watch) : Status::Ok(); });
    AddNote("watches can start again");
  }

  /// Returns the bits of the call's port and of at most one other port that has a watch. At least
  /// one endpoint stays available.
  std::uint32_t ChooseLostEndpoints(const char* state) {
    const std::uint32_t own = 1U << call_.port();
    const std::uint32_t watched = driver_.cluster.watch_ports() & ~own & (kAllPorts << ETCD_PORT);
    const std::uint32_t other = std::bit_floor(watched);
    const auto number = [](std::uint32_t bit) { return std::countr_zero(bit) - ETCD_PORT + 1; };
    AddNote(other == 0 ? fmt::format("endpoint @{} is {}, and the others work", number(own), state)
                       : fmt::format("endpoints @{} and @{} are {}, and the third works",
                                     number(own), number(other), state));
    return own | other;
  }

  void LoseNode(bool freezes) {
    // Only etcd's API has several endpoints, so clients of the other ports can't fail over.
    run_.set_is_failover(options_.endpoints > 1 && call_.port() >= ETCD_PORT);
    if (freezes) {
      plan_.set_frozen_ports(ChooseLostEndpoints("frozen"));
    } else {
      plan_.set_cut_off_ports(run_.is_failover() ? ChooseLostEndpoints("cut off") : kAllPorts);
      plan_.set_action(Interception::SERVE);
    }
    if (!run_.is_failover()) {
      AddNote("the node is cut off");
    }
    driver_.WaitForApplication(options_.outage.value_or(kDefaultOutageDuration));
    if (run_.is_failover() && !options_.outage) {
      driver_.PollUntil([this] { return driver_.HasCommandEnded(); });
    }
    AddNote(driver_.application.is_running()
                ? "the cluster is healthy again"
                : "the command has ended, and only now the cluster heals");
  }

  /// Keep-alives go on, as at an etcd whose disk is slow.
  void Stall() {
    AddNote("the node answers no read or write");
    plan_.set_held_kinds(1U << READ | 1U << WRITE);
    plan_.set_released(call_.id());
    driver_.WaitForApplication(options_.StallDuration());
    AddNote("the node answers again");
  }

  void SilenceConnections() {
    AddNote("the open connections go silent for good, and new ones are served");
    plan_.set_silences_connections(true);
    driver_.Poll();
  }

  /// The first run returns to the data of the set-up, and the second to an empty store.
  void RollBack() {
    run_.set_needs_variant(!options_.setup.empty());
    Release(Interception::SERVE);
    driver_.WaitForApplication(options_.settle / 2);
    AddNote(run_.is_variant() || options_.setup.empty()
                ? "the store returns empty"
                : "the store returns with the data of the set-up");
    driver_.Try(
        [this] { return driver_.cluster.CrashAndRestart(TestCluster::DiskAction::kRestore); });
  }

  void DelayWrite(bool is_overtaken) {
    plan_.set_times_out(true);
    plan_.set_held_kinds(is_overtaken ? 0 : 1U << WRITE);
    int next = run_.calls_size();
    driver_.Wait(kOutcomeTimeout, [&] {
      if (!call_.has_timed_out()) {
        plan_.set_released(driver_.log.last_id());
        next = run_.calls_size();
      }
      return call_.has_timed_out();
    });
    const auto has_next_write = [&] {
      return !is_overtaken && HasCallFrom(next, [](const CallRecord& call) {
        return call.kind() == WRITE && call.number() != 0;
      });
    };
    driver_.WaitForApplication(options_.settle, has_next_write);
    driver_.PollUntil([&] { return has_next_write() || driver_.HasCommandEnded(); });
    driver_.Try([this] { return driver_.cluster.ApplyLate(call_); });
  }

  const std::set<api::LeaseId>& setup_leases_;
  RunDriver& driver_;
  const RunOptions& options_;
  CrashRun& run_;
  Interception& plan_;
  CallRecord& call_;  // A repeated field never moves its messages.
};

}  // namespace

void InjectFault(Fault fault, const std::set<api::LeaseId>& setup_leases, RunDriver* driver) {
  FaultInjection(setup_leases, driver).Inject(fault);
}

}  // namespace cairn::crashtest
