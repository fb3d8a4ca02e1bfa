#include "cli/crashtest/crashtest.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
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
#include "cli/crashtest/crash_report.h"
#include "cli/crashtest/etcd_forwarder.h"
#include "cli/crashtest/junit_file.h"
#include "cli/crashtest/point_runner.h"
#include "cli/crashtest/run_driver.h"
#include "cli/locks/interrupt.h"
#include "cli/locks/lease_commands.h"
#include "cli/locks/supervised_command.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::uint32_t kMaxCountedWrites = 1'000'000;

struct CrashtestOptions {
  RunOptions run;
  std::string faults = "all";
  std::optional<std::string> point;
  std::string call;
  std::uint32_t mark = 0;
  std::optional<double> timeout;
  std::optional<double> settle;
  std::optional<double> outage;
  std::string junit;
  std::uint32_t jobs = 1;
  bool all_calls = false;
  bool fail_fast = false;
  bool json = false;
  bool begin = false;
  bool end = false;
  std::optional<std::uint16_t> forward_to;
};

void RemoveRunFolder(const std::string& folder) {
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
}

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

std::size_t CountCalls(const CrashRun& run, CallKind kind) {
  return static_cast<std::size_t>(std::ranges::count(run.calls(), kind, &CallRecord::kind));
}

Micros EstimateFaultWait(Fault fault, const RunOptions& options) {
  switch (fault) {
    case Fault::kBefore:
    case Fault::kAfter:
    case Fault::kStale:
      return 0;
    case Fault::kWatch:
    case Fault::kCompact:
    case Fault::kLateWatch:
      return options.settle / 2;
    case Fault::kOutage:
      return options.outage.value_or(kDefaultOutageDuration);
    case Fault::kKill:
      return options.settle;
    case Fault::kTimeout:
    case Fault::kLease:
    case Fault::kLate:
    case Fault::kOvertake:
    case Fault::kFreeze:
      break;
  }
  return 5 * kSecond;
}

std::string FormatEstimatedDuration(const std::vector<CrashPoint>& points,
                                    const CrashtestOptions& options, Micros run_duration) {
  Micros total = 0;
  for (const CrashPoint& point : points) {
    const bool runs_twice = point.fault == Fault::kAfter || point.fault == Fault::kKill;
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
    CatchInterrupts();
    std::signal(SIGCHLD, SIG_DFL);  // Ignoring SIGCHLD would lose the exit codes.
    Status status = Prepare();
    status = status.ok() ? TestAll() : status;
    ::rmdir(root_.c_str());  // This fails if a run was kept.
    const bool is_complete = status.ok();
    status = is_complete ? OverallStatus() : status;
    // If the test ran to its end, failed points explain the status, so JUnit needs no error case.
    const bool is_error = !is_complete || std::ranges::none_of(reports_, &PointReport::is_failure);
    const Status written = WriteJUnit(is_error ? status.message() : "", /*is_final=*/true);
    status = is_complete && !written.ok() ? written : status;
    if (options_.json) {
      text::Json json =
          OperationJson({"crashtest", {}, {}}, client::ToOperationResult(status), false);
      json.update(json_);
      json["injected"] = std::ranges::count_if(reports_, &PointReport::is_injected);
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
    RunOptions& run = options_.run;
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
    runner_.emplace(root_, options_.jobs);
    return Status::Ok();
  }

  Status ChooseFaults() {
    const RunOptions& run = options_.run;
    if (options_.point) {
      const Result<CrashPoint> point =
          ParseCrashPoint(*options_.point, options_.call, options_.mark);
      CAIRN_RETURN_IF_ERROR(point.status());
      plan_.points = {point.value()};
      faults_ = {point->fault};
    } else {
      const auto faults = ParseFaults(options_.faults, !run.check.empty(), run.endpoints > 1);
      CAIRN_RETURN_IF_ERROR(faults.status());
      faults_ = faults.value();
    }
    for (const FaultSpec& spec : AllFaultSpecs()) {
      const bool lacks_endpoints = spec.fault >= Fault::kLate && run.endpoints == 1;
      if (lacks_endpoints && faults_.contains(spec.fault)) {
        return Status::Usage(fmt::format(
            "the fault {} needs --endpoints 3, because only a client of several nodes can meet it",
            spec.name));
      }
      if (!faults_.contains(spec.fault) && !options_.point) {
        untried_[spec.fault] = lacks_endpoints ? "use --endpoints 3"
                               : spec.fault == Fault::kKill && run.check.empty() ? "use --check"
                                                                                 : "use --faults";
        json_["not_tried"].push_back(spec.name);
      }
    }
    return Status::Ok();
  }

  Status TestAll() {
    const auto callback = [this](const CrashPoint& point, CrashRun run, const std::string& folder) {
      CAIRN_RETURN_IF_ERROR(CheckRun(run, folder));
      return point.number == 0 ? OnBaselineRun(std::move(run), folder)
                               : OnPointRun(point, run, folder);
    };
    const RunOptions& run = options_.run;
    if (!options_.point) {
      // The second run without a fault shows which parts of the keys are random.
      CAIRN_RETURN_IF_ERROR(runner_->TestPoints(run, {CrashPoint{}}, callback));
      CAIRN_RETURN_IF_ERROR(runner_->TestPoints(run, {CrashPoint{}}, callback));
      CAIRN_RETURN_IF_ERROR(run.services.empty() ? Status::Ok() : CheckServicesAreTested());
      PrintPlan(*std::exchange(first_run_, std::nullopt));
    }
    return runner_->TestPoints(run, plan_.points, callback);
  }

  /// Runs the command and the check once without the services. If that makes no difference, no
  /// point could test the services. In a correct test this run fails or hangs, so its timeout is
  /// only about the duration of a normal run.
  Status CheckServicesAreTested() {
    RunOptions without_services = options_.run;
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

  [[nodiscard]] Status UsageErrorWithServiceOutput(const std::string& problem,
                                                   const std::string& folder) const {
    return Status::Usage(fmt::format("{}\n{}the files of this run are in {}", problem,
                                     FormatServiceOutput(options_.run, folder), folder));
  }

  /// Returns an error if the whole test must stop.
  [[nodiscard]] Status CheckRun(const CrashRun& run, const std::string& folder) const {
    if (run.has_service_exited()) {
      return UsageErrorWithServiceOutput(run.message(), folder);
    }
    if (static_cast<Code>(run.code()) == Code::kUsage) {
      RemoveRunFolder(folder);
      return Status::Usage(run.message());
    }
    if (run.code() != 0) {
      return Status::Other(run.message() + "\nthe files of this run are in " + folder);
    }
    if (run.setup_exit_code() != 0) {
      return UsageErrorWithOutput("--setup " + DescribeFailure(run.setup_exit_code(), ""), folder,
                                  kSetupOutputFile);
    }
    if (run.exit_code() == SupervisedCommand::kCannotRun &&
        FormatOutputTail(folder + kCommandOutputFile).empty()) {
      RemoveRunFolder(folder);
      return Status::Usage("can't run " + text::Quote(options_.run.command.front(), PATH_MAX) +
                           "; check that it exists and is executable, and write ./NAME for a file "
                           "in this directory");
    }
    return Status::Ok();
  }

  [[nodiscard]] std::string DescribeFailure(int exit_code, const char* when) const {
    return exit_code == kTimedOutExitCode
               ? fmt::format("did not end within {} s{}; fix it, or raise --timeout",
                             static_cast<double>(options_.run.timeout) / kSecond, when)
               : fmt::format("fails{} (exit {}); it must pass on a new cluster", when, exit_code);
  }

  /// Returns why this run without a fault can't serve as a baseline, or "" if it can.
  [[nodiscard]] std::string FindBaselineProblem(const CrashRun& run) const {
    if (CountCalls(run, crashtest::WRITE) >= kMaxCountedWrites) {
      return "makes " + text::CountText(kMaxCountedWrites) +
             " writes or more; test a smaller workload";
    }
    if (run.exit_code() != 0) {
      return DescribeFailure(run.exit_code(), first_run_ ? " in its second run without a crash"
                                                         : " even without a crash");
    }
    if (run.has_misplaced_mark()) {
      return "sets its marks out of order; --begin must come first, and alternate with --end";
    }
    if (first_run_ || !PlanCrashPoints(run, run, faults_, false).points.empty()) {
      return "";
    }
    if (run.calls().empty()) {
      return options_.run.etcd_port != 0
                 ? fmt::format("made no call; it must use 127.0.0.1:{}", options_.run.etcd_port)
                 : "made no call; it must use the cluster in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS or "
                   "$CAIRN_HTTP_URL";
    }
    return fmt::format(
        "has no crash point: it makes no {}{}{}; check --faults, --prefix and the marks",
        faults_.contains(Fault::kOutage) ? "call" : GetFaultSpec(*faults_.begin()).requirement,
        options_.run.prefix.empty() ? "" : " under the prefix " + text::Quote(options_.run.prefix),
        run.marks() > 0 ? " between --begin and --end" : "");
  }

  Status OnBaselineRun(CrashRun run, const std::string& folder) {
    const std::string services = FormatServiceOutput(options_.run, folder);
    if (const std::string problem = FindBaselineProblem(run); !problem.empty()) {
      return UsageErrorWithOutput("the command " + problem, folder, kCommandOutputFile, services);
    }
    if (run.check_exit_code() != 0) {
      return UsageErrorWithOutput(
          "--check " + DescribeFailure(run.check_exit_code(), " even without a crash"), folder,
          kCheckOutputFile, services);
    }
    if (first_run_ && first_run_->has_killed_service() && run.has_killed_service()) {
      return UsageErrorWithServiceOutput(
          fmt::format(
              "--service did not end within {} s after SIGTERM, and was killed; make it "
              "handle that signal",
              static_cast<double>(std::min(kServiceStopTimeout, options_.run.timeout)) / kSecond),
          folder);
    }
    RemoveRunFolder(folder);
    if (first_run_) {
      plan_ = PlanCrashPoints(*first_run_, run, faults_, options_.all_calls);
    } else {
      first_run_ = std::move(run);
    }
    return Status::Ok();
  }

  void PrintPlan(const CrashRun& run) {
    const bool is_sample = plan_.points.size() < plan_.possible_points;
    json_["writes"] = CountCalls(run, crashtest::WRITE);
    json_["sampled"] = is_sample;
    Print(fmt::format(
        "{}, {}, {}; {}{}; about {}", text::Plural(CountCalls(run, crashtest::WRITE), "write"),
        text::Plural(CountCalls(run, crashtest::READ), "read"),
        text::Plural(CountCalls(run, crashtest::WATCH), "watch", "es"),
        text::Plural(plan_.possible_points, "crash point"),
        is_sample ? fmt::format("; testing an even sample of {}", plan_.points.size()) : "",
        FormatEstimatedDuration(plan_.points, options_, run.took())));
    if (plan_.repeated_points > 0) {
      Print(fmt::format("only the first two calls of each name are points; --all-calls adds {}",
                        plan_.repeated_points));
    }
    if (const std::vector<std::string> names = ToFaultNames(plan_.not_applicable); !names.empty()) {
      json_["not_applicable"] = names;
      Print(fmt::format("not applicable to these calls: {}", fmt::join(names, ", ")));
    }
  }

  Status OnPointRun(const CrashPoint& point, const CrashRun& run, const std::string& folder) {
    PointReport report = BuildPointReport(options_.run, point, run, folder);
    json_["points"].push_back(report.json);
    if (!report.is_failure()) {
      RemoveRunFolder(folder);
    }
    const auto same_symptom = std::ranges::find_if(reports_, [&report](const PointReport& earlier) {
      return !report.symptom.empty() && earlier.symptom == report.symptom;
    });
    if (!options_.json || report.is_failure()) {
      *(options_.json ? streams_.err : streams_.out)
          << report.title << " ... " << report.result << "\n"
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
    const auto failed = std::ranges::count_if(reports_, &PointReport::is_failure);
    const auto skipped = std::ranges::count(reports_, Verdict::kSkipped, &PointReport::verdict);
    return fmt::format("{} of {} crash points {}{}",
                       failed > 0 ? failed : std::ssize(reports_) - skipped, reports_.size(),
                       failed > 0 ? "did not pass" : "passed",
                       skipped > 0 ? fmt::format("; {} skipped", skipped) : "");
  }

  [[nodiscard]] Status OverallStatus() const {
    if (std::ranges::any_of(reports_, &PointReport::is_failure)) {
      return {Code::kConditionFailed, Summary()};
    }
    std::set<Fault> missed;
    for (const PointReport& report : reports_) {
      missed.insert(report.fault);
    }
    for (const PointReport& report : reports_) {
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
                        fmt::join(ToFaultNames(missed), ", "))};
  }

  [[nodiscard]] Status WriteJUnit(const std::string& error, bool is_final) const {
    std::string name = "crashtest " + FormatShellCommand(options_.run.command);
    for (const std::string& service : options_.run.services) {
      name += " with " + service;
    }
    return options_.junit.empty()
               ? Status::Ok()
               : WriteJUnitFile(options_.junit,
                                {name, system::MonotonicNow() - start_time_, untried_, error},
                                reports_, is_final);
  }

  void PrintUntriedFaults() const {
    std::map<std::string, std::set<Fault>> by_reason;
    for (const auto& [fault, reason] : untried_) {
      by_reason[reason].insert(fault);
    }
    std::vector<std::string> groups;
    groups.reserve(by_reason.size());
    for (const auto& [reason, faults] : by_reason) {
      groups.push_back(fmt::format("{} ({})", fmt::join(ToFaultNames(faults), ", "), reason));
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
  std::set<Fault> faults_;
  std::map<Fault, std::string> untried_;  // Each with the flag that enables it.
  std::string root_;                      // Holds one folder for each run.
  std::optional<PointRunner> runner_;
  std::optional<CrashRun> first_run_;  // Kept until the points are planned.
  CrashPlan plan_;
  std::vector<PointReport> reports_;
  text::Json json_ = {{"writes", nullptr},
                      {"sampled", false},
                      {"not_tried", text::Json::array()},
                      {"points", text::Json::array()}};
};

void AddTestOptions(CLI::App* command, CrashtestOptions* options) {
  const auto add = [command](const char* name, auto& value, const char* type,
                             const char* description) {
    return command->add_option(name, value, description)->type_name(type);
  };
  CLI::Option* faults =
      add("--faults", options->faults, "LIST", "the faults to inject (default: all)");
  add("--setup", options->run.setup, "SHELL", "run this before each run, without faults");
  add("--service", options->run.services, "SHELL",
      "keep this running beside COMMAND and the check; may be repeated")
      ->allow_extra_args(false);
  add("--check", options->run.check, "SHELL",
      "run this after each run, without faults; it must exit 0");
  AllowEmpty(
      add("--prefix", options->run.prefix, "PREFIX", "test only the calls that touch this prefix"));
  add("--etcd-port", options->run.etcd_port, "PORT",
      "serve etcd's API at this port, and leave $ETCDCTL_ENDPOINTS unset")
      ->check(CLI::Range(1024, 65535));
  add("--endpoints", options->run.endpoints, "N",
      "1, or 3 if the application must survive the loss of a node (default: 1)")
      ->check(CLI::IsMember({1, 3}).description(""));
  command->add_flag("--all-calls", options->all_calls,
                    "test all calls, not only the first two of each name");
  command->add_flag("--fail-fast", options->fail_fast,
                    "stop at the first point that does not pass");
  CLI::Option* point = add("--point", options->point, "POINT",
                           "test only this crash point, such as 2:after or 1:outage");
  point->excludes(faults);
  add("--call", options->call, "NAME",
      "with --point: count only calls with this name, such as 'put \"n\"'")
      ->needs(point);
  add("--mark", options->mark, "N", "with --point: count only calls after this --begin")
      ->check(CLI::Range(1, 1'000'000))
      ->needs(point);
  add("--timeout", options->timeout, "TIME", "how long one run of COMMAND may take (default: 60s)");
  add("--settle", options->settle, "TIME",
      "how long clients get to react to an expired lease; watches wait half as long (default: 3s)")
      ->check(CLI::Range(0.0, 3600.0));
  add("--outage", options->outage, "TIME",
      "how long an outage lasts (default: 6s; with three endpoints, until COMMAND ends)")
      ->check(CLI::Range(0.1, 3600.0));
  add("--jobs", options->jobs, "N", "test this many points at once (default: 1)")
      ->check(CLI::Range(1, 64));
  add("--junit", options->junit, "FILE", "also write the results as JUnit XML");
  command->add_flag("--json", options->json, "print JSON");
  command->add_option(kForwardOption, options->forward_to)->group("");
}

}  // namespace

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto options = std::make_shared<CrashtestOptions>();
  CLI::App* command =
      app->add_subcommand("crashtest", "Test an application against a fault at each of its calls");
  CLI::Option* command_arg = AddCommandArgument(command, &options->run.command);
  AddTestOptions(command, options.get());
  const auto add_mark = [&](const char* name, bool* is_given, const char* description) {
    const auto callback = [is_given, command_arg] {
      *is_given = true;
      command_arg->required(false);
    };
    return command->add_flag_callback(name, callback, description)
        ->trigger_on_parse()
        ->excludes(command_arg);
  };
  CLI::Option* begin =
      add_mark("--begin", &options->begin, "called by COMMAND: the crash points begin here");
  add_mark("--end", &options->end, "called by COMMAND: the crash points end here")->excludes(begin);
  command->footer(
      "COMMAND runs twice without a fault, and then once for each crash point. Each run gets a new "
      "cluster of one node, in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS and $CAIRN_HTTP_URL, an empty "
      "folder in $CAIRN_RUN_DIR, and free ports in $CAIRN_PORT_1 to $CAIRN_PORT_8. COMMAND or "
      "--check must exit 0 only if the data are correct.\n\n"
      "The faults: before and after lose a write or its reply; timeout applies a write that times "
      "out; kill kills the application after a write, and runs it again; lease lets the leases "
      "expire; watch breaks the watches during a write, and compact also compacts the history; "
      "late-watch delays a new watch; outage cuts the node off; stale serves old data to a "
      "serializable read. With --endpoints 3: late applies a write after it has timed out, and "
      "overtake after all later writes; freeze stops a node. all includes kill only with --check, "
      "and never overtake or freeze.\n\n"
      "It exits 3 if a crash point did not pass or a fault was never injected, and 2 if COMMAND "
      "fails without a fault or has no crash point.");
  command->callback([options, context] {
    const Streams& streams = context->streams;
    if (options->begin || options->end || options->forward_to) {
      const Status sent = options->forward_to ? RunEtcdForwarder(*options->forward_to,
                                                                 options->run.command, streams.out)
                                              : SendMark(options->begin);
      *context->exit_code = sent.ok() ? 0 : ReportError(streams, options->json, "crashtest", sent);
    } else {
      *context->exit_code = Crashtest(*options, streams).Main();
    }
  });
}

}  // namespace cairn::cli
