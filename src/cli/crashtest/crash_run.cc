#include "cli/crashtest/crash_run.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "cli/crashtest/test_cluster.h"
#include "cli/dev/background.h"
#include "cli/locks/end_signal.h"
#include "cli/locks/supervised_command.h"

namespace cairn::cli {
namespace {

using Action = api::Interception::Action;

constexpr useconds_t kRunPollInterval = 3'000;
constexpr useconds_t kFaultPollInterval = 10'000;
/// Longer than any wait of a run.
constexpr Micros kNoLimit = 7 * 24 * 3600 * kSecond;
constexpr Micros kOutcomeTimeout = 60 * kSecond;
constexpr Micros kMarkTimeout = 120 * kSecond;
/// Names the run's folder. A mark is a file there, which the run deletes once it has noted the mark.
constexpr char kMarksVariable[] = "CAIRN_CRASHTEST_MARKS";

std::string MarkFile(const std::string& folder, bool begins) {
  return folder + (begins ? "/begin" : "/end");
}

bool HasLease(const std::vector<api::LeaseState>& leases, api::LeaseId id) {
  return std::ranges::count(leases, id, &api::LeaseState::id) > 0;
}

bool IsPresent(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

/// After the first failure, or an interruption, all further steps do nothing.
class FaultRun {
 public:
  FaultRun(const RunOptions& options, const CrashPoint& point, bool only_cuts, std::string folder)
      : options_(options), point_(point), folder_(std::move(folder)) {
    run_.only_cuts = only_cuts;
  }

  CrashRun Execute() && {
    const Micros began = system::MonotonicNow();
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
    const std::string files = folder_ + "/files";
    status_ = storage::MakeDirectories(files);
    ::setenv("CAIRN_RUN_DIR", files.c_str(), 1);
    ::setenv(kMarksVariable, folder_.c_str(), 1);
    Try([this] { return cluster_.Start(folder_, options_.etcd_port); });
    run_.setup_exit_code = RunShell(options_.setup, kSetupOutput);
    if (run_.setup_exit_code == 0) {
      RunCommand();
      run_.check_exit_code = RunShell(options_.check, kCheckOutput);
    }
    run_.code = status_.code();
    run_.message = status_.message();
    run_.took = system::MonotonicNow() - began;
    return std::move(run_);
  }

 private:
  void Try(const std::function<Status()>& step) { status_ = status_.ok() ? step() : status_; }
  void Poll() {
    Try([this] { return cluster_.Poll(); });
  }
  std::vector<api::LeaseState> Leases() {
    std::vector<api::LeaseState> leases;
    Try([&] {
      auto listed = cluster_.Leases();
      leases = listed.ok() ? listed.value() : leases;
      return listed.status();
    });
    return leases;
  }

  void StartProcess(const std::vector<std::string>& words, const char* output_name) {
    Try([&] {
      const storage::FileDescriptor output = OpenDevLog(folder_ + output_name);
      if (!output.valid()) {
        return storage::SystemError("create", folder_ + output_name, errno);
      }
      deadline_ = system::MonotonicNow() + options_.timeout;
      const auto started = SupervisedCommand::Start(words, deadline_, kSecond, output.get());
      process_ = started.ok() ? std::optional(started.value()) : std::nullopt;
      return started.status();
    });
  }

  /// Polls the node, the running process, its marks and the signals once.
  void Tick() {
    const bool has_begin = IsPresent(MarkFile(folder_, true));
    has_end_ = IsPresent(MarkFile(folder_, false));
    Poll();  // It logs all calls from before these marks.
    if (has_end_ && !is_injecting_) {
      TakeMark(false);
    }
    if (has_begin) {
      TakeMark(true);
    }
    const std::optional<int> code = process_ ? process_->TakeExitCode() : std::nullopt;
    if ((process_ ? process_->interruption() : TakeEnd()) != 0) {
      status_ = Status::Other("interrupted");
    }
    if (code) {
      exit_code_ = process_->overdue() ? kNoExitCode : *code;
      process_.reset();
    } else if (process_ && !status_.ok()) {
      process_->SetDeadline(system::MonotonicNow());
    }
  }

  void TakeMark(bool begins) {
    if (counts_marks_) {
      ++run_.marks;
      run_.are_marks_in_order = run_.are_marks_in_order && begins != cluster_.is_marked;
      cluster_.is_marked = begins;
    }
    ::unlink(MarkFile(folder_, begins).c_str());
  }

  void PollUntil(const std::function<bool()>& is_done) {
    for (Tick(); !is_done() && (status_.ok() || process_); Tick()) {
      ::usleep(cluster_.breakpoint() ? kFaultPollInterval : kRunPollInterval);
    }
  }
  int AwaitProcess() {
    PollUntil([this] { return !process_; });
    return exit_code_;
  }
  /// Returns early if `is_done`, or if the command has ended or reached --end.
  void Wait(Micros time, const std::function<bool()>& is_done = nullptr) {
    const Micros until = system::MonotonicNow() + time;
    PollUntil([&] {
      return !process_ || has_end_ || system::MonotonicNow() >= until || (is_done && is_done());
    });
  }

  int RunShell(const std::string& command, const char* output_name) {
    if (command.empty()) {
      return 0;
    }
    StartProcess({"sh", "-c", command}, output_name);
    return AwaitProcess();
  }

  void RunCommand() {
    setup_leases_ = Leases();
    const bool by_identity = !point_.identity.empty();
    Poll();
    cluster_.ResetLog(/*is_logging=*/true);
    plan().kind = RowOf(point_.fault).kind;
    plan().number = by_identity ? point_.occurrence : point_.number;
    plan().identity = point_.identity;
    plan().prefix = options_.prefix;
    Poll();
    counts_marks_ = true;
    StartProcess(options_.command, kCommandOutput);
    PollUntil([this] { return !process_ || cluster_.breakpoint(); });
    if (process_) {
      const Micros began = system::MonotonicNow();
      process_->SetDeadline(began + kNoLimit);
      is_injecting_ = true;
      run_.point = *cluster_.breakpoint();
      run_.skipped = WhyNotApplicable();
      run_.is_reached = run_.skipped.empty();
      if (run_.is_reached) {
        Inject();
      }
      is_injecting_ = false;
      if (process_) {
        process_->SetDeadline(deadline_ + (system::MonotonicNow() - began));
      }
    }
    plan() = {.action = Action::kServe, .prefix = options_.prefix, .received = plan().received};
    run_.exit_code = AwaitProcess();
    Poll();
    counts_marks_ = false;
    run_.calls = std::move(cluster_.calls());
    cluster_.ResetLog(/*is_logging=*/false);
  }

  [[nodiscard]] api::Interception& plan() { return cluster_.plan; }
  [[nodiscard]] LoggedCall& held_call() { return cluster_.calls().at(run_.point); }

  std::string WhyNotApplicable() {
    const Fault fault = point_.fault;
    const std::uint32_t lease = held_call().shortest_lease;
    if (((point_.first_run != nullptr && point_.first_run->has_marks) || run_.marks > 0) &&
        !held_call().is_marked) {
      return "the call came outside --begin and --end";
    }
    if (fault == Fault::kLease && lease * kSecond > options_.timeout) {
      return fmt::format("the lease's TTL of {} s exceeds --timeout", lease);
    }
    const bool needs_watch = fault == Fault::kWatch || fault == Fault::kCompact;
    if (needs_watch) {
      Wait(options_.settle / 2, [this] { return cluster_.has_watch(); });
    }
    return fault == Fault::kLease && lease == 0                  ? "no lease existed"
           : needs_watch && !cluster_.has_watch()                ? "no watch was open"
           : fault == Fault::kStale && !held_call().may_be_stale ? "the read can't be stale"
                                                                 : "";
  }

  /// Lets the held call go on, and waits until the engine has answered it.
  void Release(Action action) {
    plan().action = action;
    // A port drops a read whose client has gone, so that read never gets an outcome.
    const Micros until = system::MonotonicNow() + kOutcomeTimeout;
    PollUntil([&] { return !held_call().outcome.empty() || system::MonotonicNow() >= until; });
  }

  void Inject() {
    switch (point_.fault) {
      case Fault::kBefore:
        return CrashNode();
      case Fault::kAfter:
        LoseReply();
        return run_.only_cuts ? CutClients() : CrashNode();
      case Fault::kKill:
        LoseReply();
        return KillCommand();
      case Fault::kLease:
        return ExpireLeases();
      case Fault::kWatch:
      case Fault::kCompact:
        return BreakWatches();
      case Fault::kLateWatch:
        Wait(options_.settle / 2);
        return cluster_.AddNote("the delayed watch starts now");
      case Fault::kOutage:
        plan().refuses_calls = true;
        Release(Action::kServe);
        Wait(kOutageTime);
        return cluster_.AddNote("the outage ends");
      case Fault::kStale:
        return Release(Action::kServeStale);
    }
  }

  void LoseReply() {
    Release(Action::kHoldReply);
    held_call().outcome += "; the reply was lost";
  }

  void CrashNode() {
    cluster_.AddNote("the node crashes, and restarts");
    Try([this] { return cluster_.Crash(); });
  }

  void CutClients() {
    cluster_.AddNote("the connections are cut");
    Try([this] { return cluster_.CutClients(); });
  }

  void KillCommand() {
    if (process_) {
      process_->Kill();
    }
    AwaitProcess();
    Try([this] { return cluster_.CutClients(); });
    plan().action = Action::kServe;
    Poll();
    for (const auto& lease : Leases()) {
      if (!HasLease(setup_leases_, lease.id)) {
        Try([&] { return cluster_.Revoke(lease.id); });
      }
    }
    ::unlink(MarkFile(folder_, false).c_str());
    cluster_.AddNote("the command is killed, its leases are revoked, and it runs again");
    StartProcess(options_.command, kCommandOutput);
  }

  void ExpireLeases() {
    plan().holds_keep_alives = true;
    Poll();
    const Micros began = system::MonotonicNow();
    std::vector<api::LeaseState> held = Leases();
    std::erase_if(held,
                  [this](const auto& lease) { return lease.seconds * kSecond > options_.timeout; });
    bool has_expired = false;
    Wait(2 * options_.timeout + 10 * kSecond, [&] {
      const std::vector<api::LeaseState> present = Leases();
      std::erase_if(held, [&](const api::LeaseState& lease) {
        const bool has_ended = !HasLease(present, lease.id);
        // The command may also revoke a lease, after its write has timed out.
        has_expired = has_expired || (has_ended && system::MonotonicNow() >= began + lease.left);
        return has_ended;
      });
      return held.empty();
    });
    if (has_expired) {
      cluster_.AddNote("the leases have expired");
      plan().holds_keep_alives = false;
      Wait(options_.settle);
    } else {
      run_.skipped = "the command went on before a lease expired; shorten the TTL";
      cluster_.AddNote(run_.skipped);
    }
    cluster_.AddNote(fmt::format("write {} is served now", held_call().number));
    Release(Action::kServe);
  }

  void BreakWatches() {
    cluster_.AddNote("all watches break");
    plan().breaks_watches = true;
    Release(Action::kServe);
    Wait(options_.settle / 2);
    if (point_.fault == Fault::kCompact) {
      Try([this] { return cluster_.Compact(); });
    }
    cluster_.AddNote("watches can start again");
  }

  const RunOptions& options_;
  const CrashPoint& point_;
  const std::string folder_;
  TestCluster cluster_;
  std::vector<api::LeaseState> setup_leases_;
  std::optional<SupervisedCommand> process_;
  Micros deadline_ = 0;
  int exit_code_ = 0;  // Of the last process.
  bool counts_marks_ = false;
  bool has_end_ = false;  // An --end is waiting.
  bool is_injecting_ = false;
  Status status_;
  CrashRun run_;
};

}  // namespace

CrashRun RunWithFault(const RunOptions& options, const CrashPoint& point, bool only_cuts,
                      const std::string& folder) {
  return FaultRun(options, point, only_cuts, folder).Execute();
}

Status SendMark(bool begins) {
  const char* const folder = std::getenv(kMarksVariable);
  if (folder == nullptr || !IsPresent(folder)) {
    return Status::Ok();
  }
  const std::string mark = MarkFile(folder, begins);
  if (!OpenDevLog(mark).valid()) {
    return storage::SystemError("create", mark, errno);
  }
  for (const Micros until = system::MonotonicNow() + kMarkTimeout; IsPresent(mark);) {
    if (system::MonotonicNow() >= until) {
      return Status::Unavailable("no crash test is running in " + text::Quote(folder, PATH_MAX) +
                                 "; unset " + kMarksVariable);
    }
    ::usleep(kRunPollInterval);
  }
  return Status::Ok();
}

}  // namespace cairn::cli
