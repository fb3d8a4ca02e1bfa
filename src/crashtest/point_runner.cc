#include "crashtest/point_runner.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

#include "base/system/progress.h"
#include "crashtest/crash_report.h"
#include "process/interrupt.h"
#include "storage/files/files.h"

namespace cairn::crashtest {
namespace {

constexpr int kMaxPointAttempts = 3;
constexpr int kMaxRaceAttempts = 10;
constexpr useconds_t kWorkerPollInterval = 10'000;
constexpr char kResultFile[] = "/result";

std::string CallSequence(const CrashRun& run) {
  std::string sequence;
  for (const CallRecord& call : run.calls()) {
    sequence += MaskLongNumbers(call.name()) + "\n";
  }
  return sequence;
}

bool IsMadeOnlyByOthers(CrashPoint point, const CrashRun& run) {
  const auto matches = [&point](const CallRecord& call) {
    return point.Matches(call) && FaultAppliesTo(point.fault, call);
  };
  const bool is_own = std::ranges::any_of(run.calls(), matches);
  point.process.clear();
  return !run.is_reached() && !is_own && std::ranges::any_of(run.calls(), matches);
}

/// Retries the run until it reaches the point. Skips a point that only some runs reach.
CrashRun RunToPoint(const RunOptions& options, CrashPoint point, bool is_variant,
                    const std::string& folder) {
  std::set<std::string> sequences;
  for (int tries = 1;; ++tries) {
    CrashRun run = RunWithFault(options, point, is_variant, folder);
    // Services that race, as in an election, may swap their roles between runs.
    const bool is_swapped = IsMadeOnlyByOthers(point, run) && tries < kMaxRaceAttempts;
    if ((point.baseline == nullptr && !is_swapped) || run.code() != 0 ||
        run.setup_exit_code() != 0 || run.calls().empty() ||
        (JudgeRun(options, run) != Verdict::kNotReached && !is_swapped) || run.exit_code() != 0 ||
        run.check_exit_code() != 0) {
      if (tries > 1) {
        run.add_interventions(fmt::format("the test needs {} runs to reach the point", tries));
      }
      return run;
    }
    if (is_swapped) {
      // A planned point follows the role, and --point waits for a run in which its process has it.
      point.process = point.baseline == nullptr ? point.process : "";
      continue;
    }
    sequences.insert(CallSequence(run));
    if (tries >= kMaxPointAttempts) {
      // If these runs are identical, and lack a write that neither a conflict nor a service's timer
      // explains, files have leaked between runs. The point then fails instead of being skipped.
      const bool may_be_timer =
          !options.services.empty() && std::ranges::any_of(run.calls(), [&point](const auto& call) {
            return point.Matches(call);
          });
      if (point.kind != WRITE || point.baseline->has_failed_write || sequences.size() > 1 ||
          may_be_timer) {
        run.set_skipped("the application makes this call only in some runs");
      }
      return run;
    }
  }
}

CrashRun TestPoint(const RunOptions& options, const CrashPoint& point, const std::string& folder) {
  CrashRun first = RunToPoint(options, point, /*is_variant=*/false, folder);
  if (!first.needs_variant() || first.code() != 0 ||
      (first.skipped().empty() && JudgeRun(options, first) != Verdict::kPassed)) {
    return first;
  }
  CrashRun variant = RunToPoint(options, point, /*is_variant=*/true, folder);
  variant.set_took(variant.took() + first.took());
  variant.set_recovery(std::max(variant.recovery(), first.recovery()));
  for (const std::string& act : first.interventions()) {
    variant.add_interventions("in the first of two runs, " + act);
  }
  return variant;
}

}  // namespace

std::string PointRunner::RunFolder(const CrashPoint& point) const {
  const FaultSpec& spec = GetFaultSpec(point.fault);
  return point.number == 0
             ? root_ + "/no-crash"
             : fmt::format("{}/{}{}-{}", root_,
                           point.kind == spec.kinds.front() ? "" : CallKindName(point.kind) + "-",
                           point.number, spec.name);
}

int PointRunner::StartWorker(const RunOptions& options, const CrashPoint& point) const {
  const pid_t parent = ::getpid();
  const pid_t worker = ::fork();
  if (worker == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() == parent) {
      const std::string folder = RunFolder(point);
      const std::string result = TestPoint(options, point, folder).SerializeAsString();
      std::ofstream(folder + kResultFile) << result;
    }
    ::_exit(0);
  }
  return worker;
}

CrashRun PointRunner::TakeResult(const CrashPoint& point) const {
  const std::string path = RunFolder(point) + kResultFile;
  std::ifstream file(path);
  CrashRun run;
  // A message that is truncated between two fields still parses, but lacks `took`, the last field.
  if (!run.ParseFromIstream(&file) || run.took() == 0) {
    run.set_code(static_cast<std::uint32_t>(Code::kOther));
    run.set_message("a run left no result; check the free space of $TMPDIR");
  }
  ::unlink(path.c_str());
  return run;
}

Status PointRunner::TestPoints(const RunOptions& options, const std::vector<CrashPoint>& points,
                               const RunCallback& callback) {
  system::ProgressLine progress(system::ProgressLine::Terminal());
  std::map<std::size_t, pid_t> workers;  // By the index of the point.
  std::size_t started = 0;
  std::size_t reported = 0;
  Status status;
  while (status.ok() ? reported < points.size() : !workers.empty()) {
    std::erase_if(workers, [](const auto& worker) {
      return ::waitpid(worker.second, nullptr, WNOHANG) != 0;
    });
    const bool was_ok = status.ok();
    if (const int signal = process::TakeInterrupt(); signal != 0) {
      interrupt_signal_ = signal;
      status = Status::Other("interrupted");
    }
    for (; status.ok() && reported < started && !workers.contains(reported); ++reported) {
      progress.Erase();
      status =
          callback(points[reported], TakeResult(points[reported]), RunFolder(points[reported]));
    }
    while (status.ok() && started < points.size() && workers.size() < jobs_) {
      if (const pid_t worker = StartWorker(options, points[started]); worker > 0) {
        workers[started++] = worker;
      } else {
        status = Status::Other("can't start a process: " + storage::ErrnoText(errno));
      }
    }
    for (const auto& [index, worker] : workers) {
      ::kill(worker, was_ok && !status.ok() ? SIGTERM : 0);
    }
    progress.Show(0, 0, [&] {
      return points.front().number == 0
                 ? std::string("running the command without a fault ...")
                 : fmt::format("crash point {} of {} ...", std::min(reported + 1, points.size()),
                               points.size());
    });
    ::usleep(kWorkerPollInterval);
  }
  for (std::error_code ignored; reported < started; ++reported) {
    std::filesystem::remove_all(RunFolder(points[reported]), ignored);
  }
  return status;
}

}  // namespace cairn::crashtest
