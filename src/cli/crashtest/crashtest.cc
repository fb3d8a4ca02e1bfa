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
#include <fstream>
#include <ostream>
#include <utility>

#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/crashtest/crash_report.h"
#include "cli/crashtest/point_runner.h"
#include "cli/locks/end_signal.h"
#include "cli/locks/lease_verbs.h"
#include "cli/locks/supervised_command.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::uint32_t kMaxCountedWrites = 1'000'000;

struct CrashtestOptions {
  RunOptions run;
  std::string faults = "before,after";
  std::optional<std::string> point;
  std::string call;
  std::optional<double> timeout;
  std::optional<double> settle;
  std::string junit;
  std::uint32_t jobs = 1;
  bool json = false;
  bool begin = false;
  bool end = false;
};

void Discard(const std::string& folder) {
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
}

/// Returns a usage error that ends with the output in this file of the folder. Deletes the folder if there is none.
Status ProblemWithOutput(const std::string& problem, const std::string& folder, const char* file) {
  const std::string lines = LastLinesOf(folder + file);
  if (lines.empty()) {
    Discard(folder);
    return Status::Usage(problem);
  }
  return Status::Usage(problem + "\n" + lines + "its output is in " + folder + file);
}

std::string DurationText(const std::vector<CrashPoint>& points, const CrashtestOptions& options,
                         Micros one_run) {
  const RunOptions& run = options.run;
  Micros all = 0;
  for (const CrashPoint& point : points) {
    const Fault fault = point.fault;
    const Micros lease = point.lease_seconds * kSecond;
    all += one_run * (fault == Fault::kAfter || fault == Fault::kKill ? 2 : 1);
    all += fault == Fault::kOutage                                ? kOutageTime
           : fault == Fault::kLease && lease <= run.timeout       ? lease + run.settle
           : fault >= Fault::kWatch && fault <= Fault::kLateWatch ? run.settle / 2
                                                                  : 0;
  }
  const Micros seconds = all / std::min<std::size_t>(options.jobs, points.size()) / kSecond + 1;
  return seconds < 90 ? fmt::format("{} s", seconds) : fmt::format("{} min", (seconds + 30) / 60);
}

class Crashtest {
 public:
  Crashtest(CrashtestOptions options, Streams streams)
      : options_(std::move(options)), streams_(std::move(streams)) {}

  /// Returns the exit code. After Ctrl-C it ends the process by that signal, so that a calling script stops too.
  int Main() {
    CatchEnd();
    std::signal(SIGCHLD, SIG_DFL);  // If it is ignored, exit codes are lost.
    Status status = Prepare();
    status = status.ok() ? TestAll() : status;
    ::rmdir(root_.c_str());  // This fails if a run was kept.
    const bool is_complete = status.ok();
    status = is_complete ? Summarize() : status;
    const bool is_error = !status.ok() && std::ranges::none_of(reports_, &PointReport::is_failure);
    if (junit_.is_open() &&
        !(junit_ << JUnitXml(reports_, is_error || !is_complete ? status.message() : "")).flush()) {
      status = storage::SystemError("write", options_.junit, errno);
    }
    if (options_.json) {
      text::Json json = OperationJson({"crashtest", {}, {}}, client::ResultOf(status), false);
      json.update(json_);
      *streams_.out << text::Dump(json) << "\n";
    } else if (!status.ok()) {
      Refuse(streams_, false, "crashtest", status);
    }
    if (is_complete && !options_.point) {
      PrintUntriedFaults();
    }
    const int exit_code = Written(streams_, status.code());
    if (runner_ && runner_->interruption() != 0) {
      std::signal(runner_->interruption(), SIG_DFL);
      std::raise(runner_->interruption());
    }
    return exit_code;
  }

 private:
  Status Prepare() {
    RunOptions& run = options_.run;
    if (options_.timeout) {
      const Result<Micros> timeout =
          TimeoutOf({.config = {}, .key = {}, .timeout = options_.timeout});
      if (!timeout.ok()) {
        return timeout.status();
      }
      run.timeout = timeout.value();
    }
    run.settle = options_.settle ? static_cast<Micros>(*options_.settle * kSecond) : run.settle;
    const Result<std::set<Fault>> faults = ParseFaults(options_.faults, !run.check.empty());
    if (!faults.ok()) {
      return faults.status();
    }
    faults_ = faults.value();
    if (run.etcd_port != 0 && options_.jobs > 1) {
      return Status::Usage("clusters can't share a port; leave out --etcd-port or --jobs");
    }
    if (!options_.junit.empty() && (junit_.open(options_.junit), !junit_)) {
      return Status::Usage(storage::SystemError("write", options_.junit, errno).message());
    }
    const char* const variable = std::getenv("TMPDIR");
    const std::string parent = variable != nullptr && *variable == '/' ? variable : "/tmp";
    root_ = std::filesystem::path(parent) / "cairn-crashtest-XXXXXX";
    if (::mkdtemp(root_.data()) == nullptr) {
      return Status::Other(
          fmt::format("can't create a folder in {}: {}; set TMPDIR to a writable directory", parent,
                      storage::ErrnoText(errno)));
    }
    runner_.emplace(&run, root_, options_.jobs);
    return Status::Ok();
  }

  Status TestAll() {
    const auto take = [this](const CrashPoint& point, const CrashRun& run,
                             const std::string& folder) {
      const Status usable = CheckRun(run, folder);
      return !usable.ok()        ? usable
             : point.number == 0 ? Plan(run, folder)
                                 : Report(point, run, folder);
    };
    if (options_.point) {
      const Result<CrashPoint> point = ParseCrashPoint(*options_.point, options_.call);
      return point.ok() ? runner_->Test({point.value()}, take) : point.status();
    }
    const Status planned = runner_->Test({CrashPoint{}}, take);
    return planned.ok() ? runner_->Test(plan_.points, take) : planned;
  }

  /// Returns an error if the whole test must stop.
  [[nodiscard]] Status CheckRun(const CrashRun& run, const std::string& folder) const {
    if (run.code == Code::kUsage) {
      Discard(folder);
      return Status::Usage(run.message);
    }
    if (run.code != Code::kOk) {
      return Status::Other(run.message + "\nthe files of this run are in " + folder);
    }
    if (run.setup_exit_code != 0) {
      return ProblemWithOutput("--setup " + Failure(run.setup_exit_code, ""), folder, kSetupOutput);
    }
    if (run.exit_code == SupervisedCommand::kCantRun && run.calls.empty() &&
        LastLinesOf(folder + kCommandOutput).empty()) {
      Discard(folder);
      return Status::Usage("can't run " + text::Quote(options_.run.command.front(), PATH_MAX) +
                           "; check that it exists and is executable, and write ./NAME for a file "
                           "in this directory");
    }
    return Status::Ok();
  }

  [[nodiscard]] std::string Failure(int exit_code, const char* when) const {
    return exit_code == kNoExitCode
               ? fmt::format("did not end within {} s{}; fix it, or raise --timeout",
                             static_cast<double>(options_.run.timeout) / kSecond, when)
               : fmt::format("fails{} (exit {}); it must pass on a new cluster", when, exit_code);
  }

  /// Returns why the run without a fault gives no test, or "".
  [[nodiscard]] std::string ProblemOfCommand(const CrashRun& run, std::size_t writes) const {
    if (writes >= kMaxCountedWrites) {
      return "makes " + text::CountText(kMaxCountedWrites) +
             " writes or more; test a smaller workload";
    }
    if (run.exit_code != 0) {
      return Failure(run.exit_code, " even without a crash");
    }
    if (!run.are_marks_in_order) {
      return "sets its marks out of order; --begin must come first, and alternate with --end";
    }
    if (!plan_.points.empty()) {
      return "";
    }
    if (run.calls.empty() || (writes == 0 && faults_.contains(Fault::kBefore))) {
      return options_.run.etcd_port != 0
                 ? fmt::format("wrote nothing; it must use 127.0.0.1:{}", options_.run.etcd_port)
                 : "wrote nothing; it must use the cluster in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS or "
                   "$CAIRN_HTTP_URL";
    }
    return fmt::format(
        "has no crash point: it makes no {}{}{}; check --faults, --prefix and the marks",
        RowOf(*faults_.begin()).needs,
        options_.run.prefix.empty() ? "" : " under the prefix " + text::Quote(options_.run.prefix),
        run.marks > 0 ? " between --begin and --end" : "");
  }

  Status Plan(const CrashRun& run, const std::string& folder) {
    const auto count = [&run](api::CallKind kind) {
      return static_cast<std::size_t>(std::ranges::count(run.calls, kind, &LoggedCall::kind));
    };
    plan_ = PlanCrashPoints(run.calls, run.marks > 0, faults_);
    if (const std::string problem = ProblemOfCommand(run, count(api::CallKind::kWrite));
        !problem.empty()) {
      return ProblemWithOutput("the command " + problem, folder, kCommandOutput);
    }
    if (run.check_exit_code != 0) {
      return ProblemWithOutput("--check " + Failure(run.check_exit_code, " even without a crash"),
                               folder, kCheckOutput);
    }
    Discard(folder);
    const bool is_sample = plan_.points.size() < plan_.possible;
    json_["writes"] = count(api::CallKind::kWrite);
    json_["sampled"] = is_sample;
    std::string line = text::Plural(count(api::CallKind::kWrite), "write");
    if (*faults_.rbegin() >= Fault::kLateWatch) {
      line += ", " + text::Plural(count(api::CallKind::kRead), "read") + ", " +
              text::Plural(count(api::CallKind::kWatch), "watch", "es");
    }
    Print(fmt::format(
        "{}; {}{}; about {}", line, text::Plural(plan_.possible, "crash point"),
        is_sample ? fmt::format("; testing an even sample of {}", plan_.points.size()) : "",
        DurationText(plan_.points, options_, run.took)));
    if (const std::vector<std::string> names = NamesOf(plan_.not_applicable); !names.empty()) {
      json_["not_applicable"] = names;
      Print(fmt::format("not applicable to these calls: {}", fmt::join(names, ", ")));
    }
    return Status::Ok();
  }

  Status Report(const CrashPoint& point, const CrashRun& run, const std::string& folder) {
    const PointReport& report =
        reports_.emplace_back(ReportPoint(options_.run, point, run, folder));
    json_["points"].push_back(report.json);
    if (!report.is_failure()) {
      Discard(folder);
    }
    if (!options_.json || report.is_failure()) {
      *(options_.json ? streams_.err : streams_.out)
          << report.title << " ... " << report.result << "\n"
          << report.details << std::flush;
    }
    return Status::Ok();
  }

  [[nodiscard]] Status Summarize() const {
    const auto failed = std::ranges::count_if(reports_, &PointReport::is_failure);
    const auto passed = std::ranges::count(reports_, Verdict::kPassed, &PointReport::verdict);
    const auto skipped = std::ssize(reports_) - failed - passed;
    const std::string summary =
        fmt::format("{} of {} crash points {}{}", failed > 0 ? failed : passed, reports_.size(),
                    failed > 0 ? "did not pass" : "passed",
                    skipped > 0 ? fmt::format("; {} skipped", skipped) : "");
    if (failed > 0 || passed == 0) {
      return {Code::kConditionFailed, summary};
    }
    Print(summary);
    return Status::Ok();
  }

  void PrintUntriedFaults() const {
    std::set<Fault> untried = EveryFault();
    std::erase_if(untried, [this](Fault fault) { return faults_.contains(fault); });
    if (!untried.empty()) {
      const bool needs_kill = options_.run.check.empty() && !faults_.contains(Fault::kKill);
      Print(fmt::format("not tried: {}; use --faults all{}", fmt::join(NamesOf(untried), ", "),
                        needs_kill ? ",kill" : ""));
    }
  }

  void Print(const std::string& line) const {
    if (!options_.json) {
      *streams_.out << line << std::endl;
    }
  }

  CrashtestOptions options_;
  Streams streams_;
  std::set<Fault> faults_;
  std::ofstream junit_;
  std::string root_;  // Holds one folder for each run.
  std::optional<PointRunner> runner_;
  CrashPlan plan_;
  std::vector<PointReport> reports_;
  text::Json json_ = {{"writes", nullptr}, {"sampled", false}, {"points", text::Json::array()}};
};

void AddTestOptions(CLI::App* command, CrashtestOptions* options) {
  const auto add = [command](const char* name, auto& value, const char* type, const char* what) {
    return command->add_option(name, value, what)->type_name(type);
  };
  const CLI::Validator not_empty = NotEmpty("leave the option out");
  CLI::Option* faults = add("--faults", options->faults, "LIST",
                            "the faults to inject, or all (default: before,after)");
  add("--setup", options->run.setup, "SHELL", "run this before each run, without faults")
      ->check(not_empty);
  add("--check", options->run.check, "SHELL",
      "run this after each run, without faults; it must exit 0")
      ->check(not_empty);
  add("--prefix", options->run.prefix, "PREFIX", "test only the calls that touch this prefix");
  add("--etcd-port", options->run.etcd_port, "PORT",
      "serve etcd's API at this port, and leave $ETCDCTL_ENDPOINTS unset")
      ->check(CLI::Range(1024, 65535));
  CLI::Option* point = add("--point", options->point, "POINT",
                           "test only this crash point, such as 2:after or 1:outage");
  point->excludes(faults);
  add("--call", options->call, "NAME",
      "with --point: count only calls with this name, such as 'put \"n\"'")
      ->needs(point);
  add("--timeout", options->timeout, "TIME", "how long one run of COMMAND may take (default: 60s)");
  add("--settle", options->settle, "TIME",
      "how long clients get to react to an expired lease; watches wait half as long (default: 3s)")
      ->check(CLI::Range(0.0, 3600.0));
  add("--jobs", options->jobs, "N", "test this many points at once (default: 1)")
      ->check(CLI::Range(1, 64));
  add("--junit", options->junit, "FILE", "also write the results as JUnit XML")->check(not_empty);
  command->add_flag("--json", options->json, "print JSON");
}

}  // namespace

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto options = std::make_shared<CrashtestOptions>();
  CLI::App* command =
      app->add_subcommand("crashtest", "Test an application against a fault at each of its calls");
  CLI::Option* words = AddCommandArgument(command, &options->run.command);
  AddTestOptions(command, options.get());
  const auto add_mark = [&](const char* name, bool* is_given, const char* what) {
    const auto take = [is_given, words] {
      *is_given = true;
      words->required(false);
    };
    return command->add_flag_callback(name, take, what)->trigger_on_parse()->excludes(words);
  };
  CLI::Option* begin =
      add_mark("--begin", &options->begin, "called by COMMAND: the crash points begin here");
  add_mark("--end", &options->end, "called by COMMAND: the crash points end here")->excludes(begin);
  command->footer(
      "COMMAND runs once without a fault, and then once for each crash point. Each run gets a new "
      "cluster of one node, in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS and $CAIRN_HTTP_URL, and an empty "
      "folder in $CAIRN_RUN_DIR. COMMAND or --check must exit 0 only if the data are correct.\n\n"
      "The faults: before and after lose a write or its reply; kill kills COMMAND after a write, "
      "and runs it again; lease delays a write until the leases expire; watch breaks the watches "
      "during a write, and compact also compacts the history; late-watch delays a new watch; "
      "outage fails all calls for 6 s; stale serves old data to a serializable read. all includes "
      "kill only with --check.\n\n"
      "It exits 3 if a crash point did not pass, and 2 if COMMAND fails without a fault or has no "
      "crash point.");
  command->callback([options, context] {
    const Streams& streams = context->streams;
    if (options->begin || options->end) {
      const Status sent = SendMark(options->begin);
      *context->exit_code = sent.ok() ? 0 : Refuse(streams, options->json, "crashtest", sent);
    } else {
      *context->exit_code = Crashtest(*options, streams).Main();
    }
  });
}

}  // namespace cairn::cli
