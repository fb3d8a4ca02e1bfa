#include "cli/crashtest/point_runner.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>

#include "base/system/progress.h"
#include "cli/crashtest/crash_report.h"
#include "cli/locks/end_signal.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr int kTriesToReachAPoint = 3;
constexpr useconds_t kWorkerPollInterval = 10'000;
constexpr char kResultFile[] = "/result";

std::string SequenceOfCalls(const CrashRun& run) {
  std::string sequence;
  for (const LoggedCall& call : run.calls) {
    sequence += api::IdentityOf(call.name) + "\n";
  }
  return sequence;
}

/// Repeats the run until it reaches the point. A point that the command reaches only in some runs is skipped.
CrashRun RunToPoint(const RunOptions& options, CrashPoint point, bool only_cuts,
                    const std::string& folder) {
  const api::CallKind kind = RowOf(point.fault).kind;
  std::set<std::string> sequences;
  for (int tries = 1;; ++tries) {
    CrashRun run = RunWithFault(options, point, only_cuts, folder);
    if (point.first_run == nullptr || run.code != Code::kOk || run.setup_exit_code != 0 ||
        run.calls.empty() || Judge(options, point.fault, run) != Verdict::kNotReached) {
      return run;
    }
    const bool has_failed = run.exit_code != 0 || run.check_exit_code != 0;
    sequences.insert(SequenceOfCalls(run));
    if (has_failed || tries == kTriesToReachAPoint) {
      // If these runs are equal, and lack a write that no conflict explains, files have leaked between runs.
      if (!has_failed && (kind != api::CallKind::kWrite || point.first_run->has_failed_write ||
                          sequences.size() > 1)) {
        run.skipped = "the command makes this call only in some runs";
      }
      return run;
    }
    if (std::ranges::any_of(run.calls, [&](const LoggedCall& call) {
          return call.kind == kind && call.number == point.number &&
                 !point.first_run->identities.contains(api::IdentityOf(call.name));
        })) {
      point.identity.clear();  // Its key differs in each run, so only the number can name the call.
    }
  }
}

CrashRun TestPoint(const RunOptions& options, const CrashPoint& point, const std::string& folder) {
  CrashRun crashed = RunToPoint(options, point, /*only_cuts=*/false, folder);
  if (point.fault != Fault::kAfter || crashed.code != Code::kOk ||
      Judge(options, point.fault, crashed) != Verdict::kPassed) {
    return crashed;
  }
  // A client that retries without a pause gives up while the node restarts, but gets through after a cut.
  CrashRun cut = RunToPoint(options, point, /*only_cuts=*/true, folder);
  cut.took += crashed.took;
  return cut;
}

}  // namespace

std::string PointRunner::FolderOf(const CrashPoint& point) const {
  return point.number == 0 ? root_ + "/no-crash"
                           : fmt::format("{}/{}-{}", root_, point.number, RowOf(point.fault).name);
}

int PointRunner::StartWorker(const CrashPoint& point) const {
  const pid_t parent = ::getpid();
  const pid_t worker = ::fork();
  if (worker == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() == parent) {
      const std::string folder = FolderOf(point);
      const std::string result = api::EncodeFields(TestPoint(*options_, point, folder));
      std::ofstream(folder + kResultFile) << result;
    }
    ::_exit(0);
  }
  return worker;
}

CrashRun PointRunner::TakeResult(const CrashPoint& point) const {
  const std::string path = FolderOf(point) + kResultFile;
  std::ifstream file(path);
  CrashRun run;
  if (!api::DecodeFields(std::string(std::istreambuf_iterator<char>(file), {}), &run)) {
    run.code = Code::kOther;
    run.message = "a run left no result; check the free space of $TMPDIR";
  }
  ::unlink(path.c_str());
  return run;
}

Status PointRunner::Test(const std::vector<CrashPoint>& points, const TakeRun& take) {
  system::Progress progress(system::Progress::Terminal());
  std::map<std::size_t, pid_t> workers;  // By the index of the point.
  std::size_t started = 0;
  std::size_t taken = 0;
  Status status;
  while (status.ok() ? taken < points.size() : !workers.empty()) {
    std::erase_if(workers, [](const auto& worker) {
      return ::waitpid(worker.second, nullptr, WNOHANG) != 0;
    });
    const bool was_ok = status.ok();
    if (const int signal = TakeEnd(); signal != 0) {
      interruption_ = signal;
      status = Status::Other("interrupted");
    }
    for (; status.ok() && taken < started && !workers.contains(taken); ++taken) {
      progress.Erase();
      status = take(points[taken], TakeResult(points[taken]), FolderOf(points[taken]));
    }
    while (status.ok() && started < points.size() && workers.size() < jobs_) {
      if (const pid_t worker = StartWorker(points[started]); worker > 0) {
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
                 : fmt::format("crash point {} of {} ...", std::min(taken + 1, points.size()),
                               points.size());
    });
    ::usleep(kWorkerPollInterval);
  }
  for (std::error_code ignored; taken < started; ++taken) {
    std::filesystem::remove_all(FolderOf(points[taken]), ignored);
  }
  return status;
}

}  // namespace cairn::cli
