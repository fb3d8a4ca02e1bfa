#include "cli/crashtest/crashtest.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <ostream>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/render/render.h"
#include "crashtest/baseline.h"
#include "crashtest/crash_report.h"
#include "crashtest/junit_file.h"
#include "crashtest/point_runner.h"
#include "crashtest/run_driver.h"
#include "process/interrupt.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

Micros EstimateFaultWait(crashtest::Fault fault, const crashtest::RunOptions& options) {
  switch (fault) {
    case crashtest::Fault::kBefore:
    case crashtest::Fault::kAfter:
    case crashtest::Fault::kStale:
      return 0;
    case crashtest::Fault::kWatch:
    case crashtest::Fault::kCompact:
    case crashtest::Fault::kLateWatch:
    case crashtest::Fault::kRollBack:
      return options.settle / 2;
    case crashtest::Fault::kStall:
      return options.StallDuration();
    case crashtest::Fault::kOutage:
      return options.outage.value_or(crashtest::kDefaultOutageDuration);
    case crashtest::Fault::kKill:
      return options.settle;
    case crashtest::Fault::kTimeout:
    case crashtest::Fault::kLease:
    case crashtest::Fault::kLate:
    case crashtest::Fault::kOvertake:
    case crashtest::Fault::kFreeze:
      break;
  }
  return 5 * kSecond;
}

std::string FormatEstimatedDuration(const std::vector<crashtest::CrashPoint>& points,
                                    const CrashtestOptions& options, Micros run_duration) {
  Micros total = 0;
  for (const crashtest::CrashPoint& point : points) {
    const bool runs_twice =
        point.fault == crashtest::Fault::kAfter || point.fault == crashtest::Fault::kKill;
    total += run_duration * (runs_twice ? 2 : 1) + EstimateFaultWait(point.fault, options.run);
  }
  const Micros seconds = total / std::min<std::size_t>(options.jobs, points.size()) / kSecond + 1;
  return seconds < 90 ? fmt::format("{} s", seconds) : fmt::format("{} min", (seconds + 30) / 60);
}

class Crashtest {
 public:
  Crashtest(CrashtestOptions options, Streams streams)
      : options_(std::move(options)), streams_(std::move(streams)) {}

  /// Returns the exit code. After an interrupt, re-raises the signal, so that a calling script
  /// stops too.
  int Main() {
    process::CatchInterrupts();
    std::signal(SIGCHLD, SIG_DFL);  // Ignoring SIGCHLD would lose the exit codes.
    Status status = Prepare();
    status = status.ok() ? TestAll() : status;
    ::rmdir(root_.c_str());  // This fails if a run was kept.
    PrintSlowestRecovery();
    const bool is_complete = status.ok();
    status = is_complete ? OverallStatus() : status;
    // If the test ran to its end, failed points explain the status, so JUnit needs no error case.
    const bool is_error =
        !is_complete || std::ranges::none_of(reports_, &crashtest::PointReport::is_failure);
    const Status written = WriteJUnit(is_error ? status.message() : "", /*is_final=*/true);
    status = is_complete && !written.ok() ? written : status;
    if (options_.json) {
      text::Json json =
          OperationJson({"crashtest", {}, {}}, client::ToOperationResult(status), false);
      json.update(json_);
      json["left_out"] = left_out_;
      json["injected"] = std::ranges::count_if(reports_, &crashtest::PointReport::is_injected);
      *streams_.out << text::Dump(json) << "\n";
    } else if (status.ok()) {
      Print(Summary());
    } else {
      ReportError(streams_, false, "crashtest", status);
    }
    if (is_complete || status.code() == Code::kConditionFailed) {
      PrintUntriedFaults();
    }
    const int exit_code = FinishOutput(streams_, status.code());
    if (runner_ && runner_->interrupt_signal() != 0) {
      std::signal(runner_->interrupt_signal(), SIG_DFL);
      std::raise(runner_->interrupt_signal());
    }
    return exit_code;
  }

 private:
  Status Prepare() {
    crashtest::RunOptions& run = options_.run;
    if (options_.timeout) {
      const Result<Micros> timeout =
          ResolveTimeout({.config = {}, .key = {}, .timeout = options_.timeout});
      CAIRN_RETURN_IF_ERROR(timeout.status());
      run.timeout = timeout.value();
    }
    run.settle = options_.settle ? static_cast<Micros>(*options_.settle * kSecond) : run.settle;
    if (options_.outage) {
      run.outage = static_cast<Micros>(*options_.outage * kSecond);
    }
    CAIRN_RETURN_IF_ERROR(ChooseFaults());
    if (run.etcd_port != 0 && options_.jobs > 1) {
      return Status::Usage("clusters can't share a port; leave out --etcd-port or --jobs");
    }
    if (run.etcd_port != 0 && run.endpoints > 1) {
      return Status::Usage(
          "--etcd-port names only one endpoint; leave it out, and pass $ETCDCTL_ENDPOINTS to your "
          "application");
    }
    if (const Status written = WriteJUnit(kUnfinished, /*is_final=*/false); !written.ok()) {
      return Status::Usage(written.message());
    }
    const char* const variable = std::getenv("TMPDIR");
    const std::string parent = variable != nullptr && *variable == '/' ? variable : "/tmp";
    root_ = std::filesystem::path(parent) / "cairn-crashtest-XXXXXX";
    if (::mkdtemp(root_.data()) == nullptr) {
      return Status::Other(
          fmt::format("can't create a folder in {}: {}; set TMPDIR to a writable directory", parent,
                      storage::ErrnoText(errno)));
    }
    ::chmod(root_.c_str(), crashtest::kSearchableMode);
    runner_.emplace(root_, options_.jobs);
    return Status::Ok();
  }

  Status ChooseFaults() {
    const crashtest::RunOptions& run = options_.run;
    const crashtest::FaultContext context{!run.check.empty(), !run.services.empty(),
                                          run.endpoints > 1};
    if (options_.point) {
      const Result<crashtest::CrashPoint> point =
          crashtest::ParseCrashPoint(*options_.point, options_.call, options_.mark);
      CAIRN_RETURN_IF_ERROR(point.status());
      bool is_known = options_.process == "command" || options_.process == "unknown";
      for (std::size_t i = 1; i <= run.services.size(); ++i) {
        is_known = is_known || options_.process == fmt::format("service {}", i);
      }
      if (!options_.process.empty() && (!is_known || run.services.size() < 2)) {
        return Status::Usage("there is no process " + text::Quote(options_.process) +
                             "; --process needs several --service options, and takes 'command' or "
                             "a name such as 'service 2'");
      }
      plan_.points = {point.value()};
      plan_.points.front().process = options_.process;
      faults_ = {point->fault};
    } else {
      const auto faults = crashtest::ParseFaults(options_.faults, context);
      CAIRN_RETURN_IF_ERROR(faults.status());
      faults_ = faults.value();
    }
    for (const crashtest::FaultSpec& spec : crashtest::AllFaultSpecs()) {
      const std::string_view missing = crashtest::MissingOption(spec.fault, context);
      if (!missing.empty() && faults_.contains(spec.fault)) {
        return Status::Usage(fmt::format("the fault {} needs {}", spec.name, missing));
      }
      if (!faults_.contains(spec.fault) && !options_.point) {
        untried_[spec.fault] = fmt::format(
            "use {}", spec.fault == crashtest::Fault::kKill && !context.has_check    ? "--check"
                      : missing.empty() || spec.fault == crashtest::Fault::kRollBack ? "--faults"
                                                                                     : missing);
        json_["not_tried"].push_back(spec.name);
      }
    }
    return Status::Ok();
  }

  Status TestAll() {
    if (!options_.point) {
      const Result<crashtest::PlannedTest> baseline =
          crashtest::RecordBaseline(&*runner_, options_.run, faults_, options_.all_calls);
      CAIRN_RETURN_IF_ERROR(baseline.status());
      plan_ = baseline->plan;
      PrintPlan(baseline->run);
    }
    const auto callback = [this](const crashtest::CrashPoint& point, const crashtest::CrashRun& run,
                                 const std::string& folder) {
      CAIRN_RETURN_IF_ERROR(crashtest::CheckRun(options_.run, run, folder));
      return OnPointRun(point, run, folder);
    };
    return runner_->TestPoints(options_.run, plan_.points, callback);
  }

  void PrintPlan(const crashtest::CrashRun& run) {
    const bool is_sample = plan_.points.size() < plan_.possible_points;
    json_["writes"] = crashtest::CountCalls(run, crashtest::WRITE);
    json_["sampled"] = is_sample;
    Print(fmt::format(
        "{}, {}, {}; {}{}; about {}",
        text::Plural(crashtest::CountCalls(run, crashtest::WRITE), "write"),
        text::Plural(crashtest::CountCalls(run, crashtest::READ), "read"),
        text::Plural(crashtest::CountCalls(run, crashtest::WATCH), "watch", "es"),
        text::Plural(plan_.possible_points, "crash point"),
        is_sample ? fmt::format("; testing an even sample of {}", plan_.points.size()) : "",
        FormatEstimatedDuration(plan_.points, options_, run.took())));
    if (is_sample) {
      left_out_.push_back(
          fmt::format("points beyond the sample: {}", plan_.possible_points - plan_.points.size()));
    }
    if (plan_.repeated_points > 0) {
      LeaveOut(fmt::format("points at repeated calls are left out: --all-calls adds {}",
                           plan_.repeated_points));
    }
    const auto is_excluded = [&run](const crashtest::CallRecord& call) {
      return call.kind() != crashtest::KEEP_ALIVE &&
             !crashtest::CallKindName(call.kind()).empty() &&
             (call.is_outside_prefix() || (run.marks() > 0 && call.mark() == 0));
    };
    if (const auto count = std::ranges::count_if(run.calls(), is_excluded); count > 0) {
      LeaveOut(fmt::format("calls outside --prefix or the marks: {}", count));
    }
    if (const std::vector<std::string> names = crashtest::ToFaultNames(plan_.not_applicable);
        !names.empty()) {
      json_["not_applicable"] = names;
      LeaveOut(fmt::format("not applicable to these calls: {}", fmt::join(names, ", ")));
    }
  }

  /// Reports an omission in the log, the JSON and the JUnit file.
  void LeaveOut(const std::string& omission) {
    Print(omission);
    left_out_.push_back(omission);
  }

  void PrintSlowestRecovery() const {
    const auto slowest =
        std::ranges::max_element(reports_, {}, [](const crashtest::PointReport& report) {
          return report.verdict == crashtest::Verdict::kPassed ? report.recovery : 0;
        });
    if (slowest != reports_.end() && slowest->verdict == crashtest::Verdict::kPassed) {
      Print(fmt::format("the slowest recovery took {:.1f} s, at {}",
                        static_cast<double>(slowest->recovery) / kSecond, slowest->title));
    }
  }

  Status OnPointRun(const crashtest::CrashPoint& point, const crashtest::CrashRun& run,
                    const std::string& folder) {
    crashtest::PointReport report = crashtest::BuildPointReport(options_.run, point, run, folder);
    json_["points"].push_back(report.json);
    if (!report.is_failure()) {
      crashtest::RemoveRunFolder(folder);
    }
    const auto same_symptom =
        std::ranges::find_if(reports_, [&report](const crashtest::PointReport& earlier) {
          return !report.symptom.empty() && earlier.symptom == report.symptom;
        });
    if (!options_.json || report.is_failure()) {
      *(options_.json ? streams_.err : streams_.out)
          << report.title << " ... " << report.result << "\n"
          << report.interventions
          << (same_symptom == reports_.end()
                  ? report.details
                  : "  the output ends as it did at " + same_symptom->title + "\n" + report.summary)
          << std::flush;
    }
    reports_.push_back(std::move(report));
    const std::size_t left = plan_.points.size() - reports_.size();
    if (options_.fail_fast && reports_.back().is_failure() && left > 0) {
      return {Code::kConditionFailed,
              fmt::format("a crash point did not pass; --fail-fast leaves {} untested", left)};
    }
    return WriteJUnit(kUnfinished, /*is_final=*/false);
  }

  [[nodiscard]] std::string Summary() const {
    const auto failed = std::ranges::count_if(reports_, &crashtest::PointReport::is_failure);
    const auto skipped = std::ranges::count(reports_, crashtest::Verdict::kSkipped,
                                            &crashtest::PointReport::verdict);
    const auto helped = std::ranges::count_if(reports_, [](const crashtest::PointReport& report) {
      return report.verdict == crashtest::Verdict::kPassed && !report.interventions.empty();
    });
    return fmt::format(
        "{} of {} crash points {}{}{}", failed > 0 ? failed : std::ssize(reports_) - skipped,
        reports_.size(), failed > 0 ? "did not pass" : "passed",
        skipped > 0 ? fmt::format("; {} skipped", skipped) : "",
        helped > 0 ? fmt::format("; the test intervened at {} that passed", helped) : "");
  }

  [[nodiscard]] Status OverallStatus() const {
    if (std::ranges::any_of(reports_, &crashtest::PointReport::is_failure)) {
      return {Code::kConditionFailed, Summary()};
    }
    std::set<crashtest::Fault> missed;
    for (const crashtest::PointReport& report : reports_) {
      missed.insert(report.fault);
    }
    for (const crashtest::PointReport& report : reports_) {
      if (report.is_injected) {
        missed.erase(report.fault);
      }
    }
    if (missed.empty()) {
      return Status::Ok();
    }
    return {Code::kConditionFailed,
            fmt::format("never injected: {}. The lines above say why each point was skipped. Make "
                        "the command wait until these calls have happened, or leave the fault out "
                        "of --faults",
                        fmt::join(crashtest::ToFaultNames(missed), ", "))};
  }

  [[nodiscard]] Status WriteJUnit(const std::string& error, bool is_final) const {
    std::string name = "crashtest " + crashtest::FormatShellCommand(options_.run.command);
    for (const std::string& service : options_.run.services) {
      name += " with " + service;
    }
    return options_.junit.empty()
               ? Status::Ok()
               : crashtest::WriteJUnitFile(
                     options_.junit,
                     {name, system::MonotonicNow() - start_time_, untried_, left_out_, error},
                     reports_, is_final);
  }

  void PrintUntriedFaults() const {
    std::map<std::string, std::set<crashtest::Fault>> by_reason;
    for (const auto& [fault, reason] : untried_) {
      by_reason[reason].insert(fault);
    }
    std::vector<std::string> groups;
    groups.reserve(by_reason.size());
    for (const auto& [reason, faults] : by_reason) {
      groups.push_back(
          fmt::format("{} ({})", fmt::join(crashtest::ToFaultNames(faults), ", "), reason));
    }
    if (!groups.empty()) {
      Print(fmt::format("not tried: {}", fmt::join(groups, "; ")));
    }
  }

  void Print(const std::string& line) const {
    if (!options_.json) {
      *streams_.out << line << std::endl;
    }
  }

  static constexpr char kUnfinished[] = "the test was stopped before it had tested all points";

  const Micros start_time_ = system::MonotonicNow();
  CrashtestOptions options_;
  Streams streams_;
  std::set<crashtest::Fault> faults_;
  std::map<crashtest::Fault, std::string> untried_;  // Each with the flag that enables it.
  std::vector<std::string> left_out_;
  std::string root_;  // Holds one folder for each run.
  std::optional<crashtest::PointRunner> runner_;
  crashtest::CrashPlan plan_;
  std::vector<crashtest::PointReport> reports_;
  text::Json json_ = {{"writes", nullptr},
                      {"sampled", false},
                      {"not_tried", text::Json::array()},
                      {"points", text::Json::array()}};
};

}  // namespace

int RunCrashtest(const CrashtestOptions& options, const Streams& streams) {
  return Crashtest(options, streams).Main();
}

}  // namespace cairn::cli
