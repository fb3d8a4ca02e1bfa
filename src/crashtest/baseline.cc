#include "crashtest/baseline.h"

#include <fmt/format.h>

#include <algorithm>
#include <climits>
#include <filesystem>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "crashtest/crash_report.h"
#include "process/supervised_command.h"

namespace cairn::crashtest {
namespace {

constexpr std::uint32_t kMaxCountedWrites = 1'000'000;

/// Returns kUsage with `problem`, the tail of `file` in `folder`, and the output of the services.
/// Deletes the folder if there is no output.
Status UsageErrorWithOutput(const std::string& problem, const std::string& folder,
                            const std::string& file, const std::string& services = "") {
  const std::string lines = FormatOutputTail(folder + file) + services;
  if (lines.empty()) {
    RemoveRunFolder(folder);
    return Status::Usage(problem);
  }
  return Status::Usage(problem + "\n" + lines + "its output is in " + folder + file);
}

Status UsageErrorWithServiceOutput(const RunOptions& options, const std::string& problem,
                                   const std::string& folder) {
  return Status::Usage(fmt::format("{}\n{}the files of this run are in {}", problem,
                                   FormatServiceOutput(options, folder), folder));
}

std::string DescribeFailure(const RunOptions& options, int exit_code, const char* when) {
  return exit_code == kTimedOutExitCode
             ? fmt::format("did not end within {} s{}; fix it, or raise --timeout",
                           static_cast<double>(options.timeout) / kSecond, when)
             : fmt::format("fails{} (exit {}); it must pass on a new cluster", when, exit_code);
}

class BaselineRecorder {
 public:
  BaselineRecorder(PointRunner* runner, const RunOptions& options, const std::set<Fault>& faults,
                   bool all_calls)
      : runner_(runner), options_(options), faults_(faults), all_calls_(all_calls) {}

  Result<PlannedTest> Record() {
    const auto callback = [this](const CrashPoint& /*point*/, CrashRun run,
                                 const std::string& folder) {
      CAIRN_RETURN_IF_ERROR(CheckRun(options_, run, folder));
      return OnBaselineRun(std::move(run), folder);
    };
    // The second run shows which parts of the keys are random.
    CAIRN_RETURN_IF_ERROR(runner_->TestPoints(options_, {CrashPoint{}}, callback));
    CAIRN_RETURN_IF_ERROR(runner_->TestPoints(options_, {CrashPoint{}}, callback));
    CAIRN_RETURN_IF_ERROR(options_.services.empty() ? Status::Ok() : CheckServicesAreTested());
    return PlannedTest{*std::move(first_run_), std::move(plan_)};
  }

 private:
  /// Runs the command and the check once without the services. If that makes no difference, no
  /// point could test the services. In a correct test this run fails or hangs, so its timeout is
  /// only about the duration of a normal run.
  Status CheckServicesAreTested() {
    RunOptions without_services = options_;
    without_services.services.clear();
    without_services.timeout = first_run_->took() + 2 * kSecond;
    const auto count = [](const CrashRun& run) {
      return std::ranges::count_if(run.calls(), &CallRecord::number);
    };
    const auto callback = [&](const CrashPoint& /*point*/, const CrashRun& run,
                              const std::string& folder) {
      RemoveRunFolder(folder);
      if (run.code() != 0 || run.setup_exit_code() != 0 || run.exit_code() != 0) {
        return Status::Ok();
      }
      return run.check_exit_code() == 0
                 ? Status::Usage(
                       "the test passes without --service too; let the command or --check "
                       "verify what the service does")
             : count(run) >= count(*first_run_)
                 ? Status::Usage(
                       "no call of --service is a crash point; let the command wait until "
                       "the service has done its work")
                 : Status::Ok();
    };
    return runner_->TestPoints(without_services, {CrashPoint{}}, callback);
  }

  /// Returns why this run without a fault can't serve as a baseline, or "" if it can.
  [[nodiscard]] std::string FindBaselineProblem(const CrashRun& run) const {
    if (CountCalls(run, WRITE) >= kMaxCountedWrites) {
      return "makes " + text::CountText(kMaxCountedWrites) +
             " writes or more; test a smaller workload";
    }
    if (run.exit_code() != 0) {
      return DescribeFailure(
          options_, run.exit_code(),
          first_run_ ? " in its second run without a crash" : " even without a crash");
    }
    if (run.has_misplaced_mark()) {
      return "sets its marks out of order; --begin must come first, and alternate with --end";
    }
    if (first_run_ || !PlanCrashPoints(run, run, faults_, false).points.empty()) {
      return "";
    }
    if (run.calls().empty()) {
      return options_.etcd_port != 0
                 ? fmt::format("made no call; it must use 127.0.0.1:{}", options_.etcd_port)
                 : "made no call; it must use the cluster in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS or "
                   "$CAIRN_HTTP_URL";
    }
    return fmt::format(
        "has no crash point: it makes no {}{}{}; check --faults, --prefix and the marks",
        faults_.contains(Fault::kOutage) ? "call" : GetFaultSpec(*faults_.begin()).requirement,
        options_.prefix.empty() ? "" : " under the prefix " + text::Quote(options_.prefix),
        run.marks() > 0 ? " between --begin and --end" : "");
  }

  Status OnBaselineRun(CrashRun run, const std::string& folder) {
    const std::string services = FormatServiceOutput(options_, folder);
    if (const std::string problem = FindBaselineProblem(run); !problem.empty()) {
      return UsageErrorWithOutput("the command " + problem, folder, kCommandOutputFile, services);
    }
    if (run.check_exit_code() != 0) {
      return UsageErrorWithOutput(
          "--check " + DescribeFailure(options_, run.check_exit_code(), " even without a crash"),
          folder, kCheckOutputFile, services);
    }
    if (first_run_ && first_run_->has_killed_service() && run.has_killed_service()) {
      return UsageErrorWithServiceOutput(
          options_,
          fmt::format(
              "--service did not end within {} s after SIGTERM, and was killed; make it "
              "handle that signal",
              static_cast<double>(std::min(kServiceStopTimeout, options_.timeout)) / kSecond),
          folder);
    }
    RemoveRunFolder(folder);
    if (first_run_) {
      plan_ = PlanCrashPoints(*first_run_, run, faults_, all_calls_);
    } else {
      first_run_ = std::move(run);
    }
    return Status::Ok();
  }

  PointRunner* const runner_;
  const RunOptions& options_;
  const std::set<Fault>& faults_;
  const bool all_calls_;
  std::optional<CrashRun> first_run_;
  CrashPlan plan_;
};

}  // namespace

Result<PlannedTest> RecordBaseline(PointRunner* runner, const RunOptions& options,
                                   const std::set<Fault>& faults, bool all_calls) {
  return BaselineRecorder(runner, options, faults, all_calls).Record();
}

Status CheckRun(const RunOptions& options, const CrashRun& run, const std::string& folder) {
  if (run.has_service_exited()) {
    return UsageErrorWithServiceOutput(options, run.message(), folder);
  }
  if (static_cast<Code>(run.code()) == Code::kUsage) {
    RemoveRunFolder(folder);
    return Status::Usage(run.message());
  }
  if (run.code() != 0) {
    return Status::Other(run.message() + "\nthe files of this run are in " + folder);
  }
  if (run.setup_exit_code() != 0) {
    return UsageErrorWithOutput("--setup " + DescribeFailure(options, run.setup_exit_code(), ""),
                                folder, kSetupOutputFile);
  }
  if (run.exit_code() == process::SupervisedCommand::kCannotRun &&
      FormatOutputTail(folder + kCommandOutputFile).empty()) {
    RemoveRunFolder(folder);
    return Status::Usage("can't run " + text::Quote(options.command.front(), PATH_MAX) +
                         "; check that it exists and is executable, and write ./NAME for a file "
                         "in this directory");
  }
  return Status::Ok();
}

void RemoveRunFolder(const std::string& folder) {
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
}

std::size_t CountCalls(const CrashRun& run, CallKind kind) {
  return static_cast<std::size_t>(std::ranges::count(run.calls(), kind, &CallRecord::kind));
}

}  // namespace cairn::crashtest
