#include "crashtest/crash_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/system/clock.h"
#include "crashtest/fault_injection.h"
#include "crashtest/run_driver.h"

namespace cairn::crashtest {
namespace {

constexpr Micros kCheckRetryInterval = kSecond / 4;

class FaultRun {
 public:
  FaultRun(const RunOptions& options, const CrashPoint& point, const std::string& folder)
      : options_(options), point_(point), folder_(folder), driver_(options, folder) {}

  CrashRun Execute(bool is_variant) && {
    run_.set_is_variant(is_variant);
    SaveDataForRollBack(is_variant);
    run_.set_setup_exit_code(driver_.RunShell(options_.setup, kSetupOutputFile,
                                              system::MonotonicNow() + options_.timeout));
    if (run_.setup_exit_code() == 0) {
      SaveDataForRollBack(!is_variant);
      RunApplication();
      RunCheck();
      EndOrphanedLeases();
      StopServices();
    }
    run_.set_code(static_cast<std::uint32_t>(driver_.status().code()));
    run_.set_message(driver_.status().message());
    return std::move(run_);
  }

 private:
  [[nodiscard]] bool is_baseline() const { return point_.number == 0; }
  [[nodiscard]] Micros stop_timeout() const {
    return is_baseline() ? std::min(kServiceStopTimeout, options_.timeout) : options_.settle;
  }

  void SaveDataForRollBack(bool is_due) {
    if (is_due && point_.fault == Fault::kRollBack) {
      driver_.Try(
          [this] { return driver_.cluster.CrashAndRestart(TestCluster::DiskAction::kCopy); });
    }
  }

  /// Returns the time since the fault began, or 0 for an earlier `time` or a run without a fault.
  [[nodiscard]] Micros SinceFault(Micros time) const {
    return run_.is_reached()
               ? time - std::min(time, run_.calls(static_cast<int>(run_.point())).time())
               : 0;
  }

  void RunApplication() {
    std::set<api::LeaseId> setup_leases;
    for (const api::LeaseState& lease : driver_.ListLeases()) {
      setup_leases.insert(lease.id);
      if (lease.seconds > kMaxAwaitedTtlSeconds) {
        driver_.log.exempt_leases.insert(lease.id);
      }
    }
    for (const CallKind kind : GetFaultSpec(point_.fault).kinds) {
      plan_.set_held_kinds(is_baseline() ? 0 : plan_.held_kinds() | 1U << kind);
    }
    driver_.Poll();
    driver_.log.is_recording = true;
    run_.set_began(system::MonotonicNow());
    for (const std::string& service : options_.services) {
      driver_.application.AddService(service, stop_timeout());
    }
    // The baseline showed that the services can run.
    driver_.may_service_exit = point_.baseline != nullptr;
    driver_.StartCommand();
    if (!is_baseline() && AdvanceToPoint()) {
      run_.set_is_reached(true);
      driver_.is_injecting = driver_.may_service_exit = true;
      InjectFault(point_.fault, setup_leases, &driver_);
      driver_.is_injecting = false;
    }
    const int healed_index = run_.calls_size();
    const std::uint64_t received = plan_.received();
    plan_.Clear();
    plan_.set_prefix(options_.prefix);
    plan_.set_received(received);
    driver_.PollUntil([this] { return !driver_.application.is_running(); });
    driver_.Poll();
    run_.set_exit_code(driver_.application.exit_code());
    run_.set_recovery(SinceFault(driver_.application.exit_time()));
    const bool has_lost_lease =
        point_.baseline != nullptr && run_.ended_leases() > point_.baseline->ended_leases;
    run_.set_allows_failure(run_.is_reached() && !run_.is_failover() &&
                            (GetFaultSpec(point_.fault).allows_failure || has_lost_lease));
    // A service must outlast a store that is unavailable, but may stop when it has lost its state.
    run_.set_allows_service_exit(run_.allows_failure() &&
                                 (has_lost_lease || point_.fault == Fault::kLease ||
                                  point_.fault == Fault::kKill ||
                                  point_.fault == Fault::kRollBack));
    // After a fault, keep recording, so that a failure shows the services' calls during the check.
    driver_.log.is_recording = run_.is_reached() && !options_.services.empty();
    if (driver_.log.is_recording && !options_.check.empty()) {
      AwaitRenewals(healed_index);
      driver_.log.AddNote("the command has ended, and the check begins");
    }
  }

  /// Returns true if one of the calls from index `begin` to before `end` renews the lease.
  [[nodiscard]] bool IsRenewed(api::LeaseId lease, int begin, int end) const {
    return std::any_of(run_.calls().begin() + begin, run_.calls().begin() + end,
                       [lease](const CallRecord& call) {
                         return call.kind() == KEEP_ALIVE && call.lease() == lease;
                       });
  }

  /// The application has had to recover while the leases of the killed process existed. It must not
  /// rely on them either, so they end now, unless it has adopted them, and the check runs again.
  void EndOrphanedLeases() {
    std::vector<api::LeaseState> leases = driver_.ListLeases();
    std::erase_if(leases, [this](const api::LeaseState& lease) {
      return std::ranges::count(driver_.orphaned_leases, lease.id, &api::LeaseState::id) == 0 ||
             IsRenewed(lease.id, driver_.restart_index, run_.calls_size());
    });
    const bool has_failed = run_.check_exit_code() != 0 || run_.exit_code() == kTimedOutExitCode;
    for (std::size_t i = 0; has_failed && i < leases.size(); ++i) {
      driver_.log.AddNote(
          fmt::format("a lease of {} s of the killed process still exists; if the application "
                      "waits for it, shorten it, or raise --timeout",
                      leases[i].seconds));
    }
    if (!has_failed && !leases.empty() && !options_.check.empty()) {
      driver_.Revoke(leases, "after the check, and checks again");
      driver_.WaitForApplication(options_.settle);
      RunCheck();
    }
  }

  /// Waits until each lease that was renewed before the call at `healed_index` is renewed again or
  /// ends. A service that has stopped its keep-alives looks healthy until its lease expires.
  void AwaitRenewals(int healed_index) {
    std::set<api::LeaseId> live;
    for (const api::LeaseState& lease : driver_.ListLeases()) {
      if (lease.seconds * kSecond <= options_.timeout) {
        live.insert(lease.id);
      } else if (IsRenewed(lease.id, 0, healed_index) &&
                 !IsRenewed(lease.id, healed_index, run_.calls_size())) {
        driver_.Intervene(
            fmt::format("the test does not wait to see whether a lease of {} s is still renewed; a "
                        "longer --timeout would",
                        lease.seconds));
      }
    }
    std::set<api::LeaseId> unrenewed;
    int next = 0;
    driver_.Wait(options_.timeout + kSecond, [&] {
      for (; next < run_.calls_size(); ++next) {
        const CallRecord& call = run_.calls(next);
        if (next < healed_index && call.kind() == KEEP_ALIVE && live.contains(call.lease())) {
          unrenewed.insert(call.lease());
        } else {
          unrenewed.erase(call.lease());  // Renewed, revoked or expired.
        }
      }
      return unrenewed.empty();
    });
  }

  /// Releases calls until the point's call arrives, and makes it the target of the interception.
  /// Returns false if the call does not arrive, or if the fault does not apply to it.
  bool AdvanceToPoint() {
    int next = 0;
    const auto has_candidate = [&] {
      for (; next < run_.calls_size(); ++next) {
        if (point_.Matches(run_.calls(next)) && ++occurrences_ >= point_.occurrence) {
          return true;
        }
      }
      plan_.set_released(driver_.log.last_id());
      return false;
    };
    for (;; ++next) {
      driver_.PollUntil([&] { return has_candidate() || !driver_.application.is_running(); });
      if (next == run_.calls_size() && !options_.services.empty()) {
        driver_.Wait(2 * options_.settle, has_candidate);  // A service's timer may be late.
      }
      const bool is_over = options_.services.empty() && !driver_.application.is_running();
      if (next == run_.calls_size() || is_over || !driver_.status().ok()) {
        return false;
      }
      if (FaultApplies(run_.mutable_calls(next))) {
        run_.clear_skipped();
        run_.set_point(static_cast<std::uint32_t>(next));
        plan_.set_target(run_.calls(next).id());
        plan_.clear_held_kinds();
        return true;
      }
      if (point_.baseline == nullptr) {
        run_.set_skipped(fmt::format("the call is no {}", GetFaultSpec(point_.fault).requirement));
      }
      if (point_.name.empty()) {
        return false;
      }
    }
  }

  bool FaultApplies(CallRecord* call) {
    if ((point_.fault == Fault::kWatch || point_.fault == Fault::kCompact) && !call->has_watch()) {
      const auto has_watch = [this] { return driver_.cluster.watch_ports() != 0; };
      driver_.WaitForApplication(options_.settle / 2, has_watch);
      call->set_has_watch(has_watch());
    }
    return FaultAppliesTo(point_.fault, *call);
  }

  /// A service may still be recovering, so with services the check is repeated until it passes.
  void RunCheck() {
    const Micros deadline = system::MonotonicNow() + options_.timeout;
    for (std::error_code ignored;; driver_.Wait(kCheckRetryInterval, nullptr)) {
      std::filesystem::remove(folder_ + kCheckOutputFile, ignored);
      const Micros start_time = system::MonotonicNow();
      run_.set_check_exit_code(
          driver_.RunShell(options_.check, kCheckOutputFile, start_time + options_.timeout));
      if (run_.check_exit_code() == 0 || options_.services.empty() || !driver_.status().ok() ||
          system::MonotonicNow() >= deadline) {
        return;
      }
      run_.add_interventions("the check fails, and the test repeats it");  // Too often for the log.
      run_.set_recovery(SinceFault(system::MonotonicNow()));
    }
  }

  void StopServices() {
    driver_.log.is_recording = false;
    std::error_code ignored;
    std::vector<std::uintmax_t> sizes(options_.services.size());
    for (std::size_t i = 0; i < sizes.size(); ++i) {
      sizes[i] = std::filesystem::file_size(folder_ + ServiceOutputFile(i), ignored);
    }
    const Micros start_time = system::MonotonicNow();
    driver_.application.StopServices();
    driver_.PollUntil([this] { return !driver_.application.has_running_service(); });
    if (!sizes.empty() && system::MonotonicNow() >= start_time + stop_timeout()) {
      driver_.Intervene("a service does not end after SIGTERM, and the test kills it");
      run_.set_has_killed_service(is_baseline());
    }
    // Drop the output of the shutdown, which would hide the lines that explain a failure.
    for (std::size_t i = 0; i < sizes.size() && !run_.has_killed_service(); ++i) {
      std::filesystem::resize_file(folder_ + ServiceOutputFile(i), sizes[i], ignored);
    }
  }

  const RunOptions& options_;
  const CrashPoint& point_;
  const std::string folder_;
  RunDriver driver_;
  CrashRun& run_ = driver_.run;
  Interception& plan_ = driver_.cluster.plan;
  std::uint32_t occurrences_ = 0;
};

}  // namespace

CrashRun RunWithFault(const RunOptions& options, const CrashPoint& point, bool is_variant,
                      const std::string& folder) {
  const Micros start_time = system::MonotonicNow();
  CrashRun run = FaultRun(options, point, folder).Execute(is_variant);
  run.set_took(system::MonotonicNow() - start_time);
  return run;
}

}  // namespace cairn::crashtest
