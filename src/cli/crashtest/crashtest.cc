#include "cli/crashtest/crashtest.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <ostream>
#include <utility>

#include "base/system/progress.h"
#include "base/text/text.h"
#include "cli/crashtest/crash_run.h"
#include "cli/locks/end_signal.h"
#include "cli/locks/lease_verbs.h"
#include "cli/locks/supervised_command.h"
#include "cli/offline/new_cluster_words.h"
#include "cli/terminal/command_line.h"
#include "node/faults/write_countdown.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::uint32_t kMaxCountedWrites = node::WriteCountdown::kMaxWrites;
constexpr std::uint32_t kMaxTestedWrites = 100;
constexpr double kDefaultRunSeconds = 60;

struct CrashtestOptions {
  std::vector<std::string> command;
  std::optional<std::string> point;
  double seconds = kDefaultRunSeconds;
  bool json = false;
};

Result<std::vector<CrashPoint>> ParseCrashPoint(const std::string& word) {
  const std::size_t colon = word.find(':');
  const std::uint64_t write =
      terminal::ParseNumber(word.substr(0, colon), kMaxCountedWrites).value_or(0);
  const std::string side = word.substr(colon + 1);
  if (write == 0 || (side != "before" && side != "after")) {
    return Status::Usage(
        text::Quote(word) +
        " is not a crash point; name a write and a side, as in 1:before or 2:after");
  }
  return std::vector{CrashPoint{static_cast<std::uint32_t>(write), side == "after"}};
}

/// Returns both points of each write, or of an even sample that includes the first and the last write.
std::vector<CrashPoint> ChooseCrashPoints(std::uint32_t writes) {
  const std::uint32_t chosen = std::min(writes, kMaxTestedWrites);
  std::vector<CrashPoint> points;
  for (std::uint32_t i = 0; i < chosen; ++i) {
    const std::uint32_t write = 1 + i * (writes - 1) / std::max(chosen - 1, 1U);
    points.push_back({write, false});
    points.push_back({write, true});
  }
  return points;
}

std::string RepeatCommand(const CrashtestOptions& options, CrashPoint point) {
  std::string line = fmt::format("cairn crashtest --point {}:{}", point.write, point.side());
  line += options.seconds == kDefaultRunSeconds ? " --"
                                                : fmt::format(" --timeout {} --", options.seconds);
  for (const std::string& word : options.command) {
    line += " " + (word.empty() ? "''" : offline::ShellWord(word));
  }
  return line;
}

/// Returns the result of a run: its name in JSON, and its text.
std::pair<std::string, std::string> JudgeCrashRun(const CrashRun& run, CrashPoint point) {
  if (!run.exit_code) {
    return {"timed_out", "TIMED OUT"};
  }
  if (run.writes < point.write) {
    return {"not_reached", fmt::format("NOT REACHED (exit {} after {} write{})", *run.exit_code,
                                       run.writes, run.writes == 1 ? "" : "s")};
  }
  if (*run.exit_code != 0) {
    return {"failed", fmt::format("FAILED (exit {})", *run.exit_code)};
  }
  return {"passed", "ok"};
}

class Crashtest {
 public:
  Crashtest(CrashtestOptions options, Streams streams)
      : options_(std::move(options)), streams_(std::move(streams)) {}

  /// Returns the exit code. After Ctrl-C it ends the process by that signal, so that a calling script stops too.
  int Main() {
    CatchEnd();
    const Status status = TestAll();
    ::rmdir(root_.c_str());  // This fails if a run was kept.
    if (options_.json) {
      text::Json json = OperationJson({"crashtest", {}, {}}, client::ResultOf(status), false);
      json.update(report_);
      *streams_.out << text::Dump(json) << "\n";
    } else if (!status.ok()) {
      Refuse(streams_, false, "crashtest", status);
    }
    const int exit_code = Written(streams_, status.code());
    if (interruption_ != 0) {
      std::signal(interruption_, SIG_DFL);
      std::raise(interruption_);
    }
    return exit_code;
  }

 private:
  Status TestAll() {
    const char* const variable = std::getenv("TMPDIR");
    const std::string parent = variable != nullptr && *variable == '/' ? variable : "/tmp";
    root_ = std::filesystem::path(parent) / "cairn-crashtest-XXXXXX";
    if (::mkdtemp(root_.data()) == nullptr) {
      return Status::Other(
          fmt::format("can't create a folder in {}: {}; set TMPDIR to a writable directory", parent,
                      storage::ErrnoText(errno)));
    }
    const auto points = options_.point ? ParseCrashPoint(*options_.point) : FindPoints();
    if (!points.ok()) {
      return points.status();
    }
    for (std::size_t i = 0; i < points->size(); ++i) {
      if (Status status =
              TestPoint(points->at(i), fmt::format("crash point {} of {}", i + 1, points->size()));
          !status.ok()) {
        return status;
      }
    }
    if (failures_ > 0) {
      return Status(Code::kConditionFailed,
                    fmt::format("{} of {} crash points did not pass", failures_, points->size()));
    }
    Print(fmt::format("{0} of {0} crash points passed", points->size()));
    return Status::Ok();
  }

  /// Counts the command's writes in a run whose crash point is out of reach.
  Result<std::vector<CrashPoint>> FindPoints() {
    const std::string folder = root_ + "/no-crash";
    const Result<CrashRun> run = Run({.write = kMaxCountedWrites}, folder, "counting the writes");
    if (!run.ok()) {
      return run.status();
    }
    std::string problem;
    if (run->writes == kMaxCountedWrites) {
      problem = "makes " + text::CountText(kMaxCountedWrites) +
                " writes or more; test a smaller workload";
    } else if (!run->exit_code) {
      problem =
          fmt::format("did not end within {} s, even without a crash; fix it, or raise --timeout",
                      options_.seconds);
    } else if (*run->exit_code != 0) {
      problem =
          fmt::format("fails even without a crash (exit {}); it must pass on an empty cluster",
                      *run->exit_code);
    } else if (run->writes == 0) {
      problem =
          "wrote nothing; it must use the cluster in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS or "
          "$CAIRN_HTTP_URL";
    }
    if (!problem.empty() && HasOutput(folder)) {
      problem += "\nits output is in " + folder + kCrashRunOutput;
    } else {
      Discard(folder);
    }
    if (!problem.empty()) {
      return Status::Usage("the command " + problem);
    }
    std::vector<CrashPoint> points = ChooseCrashPoints(run->writes);
    const bool is_sample = run->writes > kMaxTestedWrites;
    report_["writes"] = run->writes;
    report_["sampled"] = is_sample;
    Print(fmt::format(
        "{} write{}; {} crash points{}", run->writes, run->writes == 1 ? "" : "s", 2 * run->writes,
        is_sample ? fmt::format("; testing an even sample of {}", points.size()) : ""));
    return points;
  }

  Status TestPoint(CrashPoint point, const std::string& step) {
    const std::string folder = fmt::format("{}/{}-{}", root_, point.write, point.side());
    const Result<CrashRun> run = Run(point, folder, step);
    if (!run.ok()) {
      return run.status();
    }
    const auto [result, verdict] = JudgeCrashRun(run.value(), point);
    if (result == "passed") {
      Discard(folder);
    }
    const bool is_reached = run->writes == point.write;
    const char* const effect = point.is_after ? "applied, reply lost" : "request lost";
    Print(fmt::format("write {}, {} ... {}", point.write,
                      is_reached ? run->last_write + ": " + effect : point.side() + " its commit",
                      verdict));
    text::Json json = {{"write", point.write},
                       {"crash", point.side()},
                       {"request", is_reached ? text::Json(run->last_write) : text::Json()},
                       {"result", result},
                       {"exit_code", run->exit_code ? text::Json(*run->exit_code) : text::Json()},
                       {"folder", nullptr}};
    if (result != "passed") {
      ++failures_;
      json["folder"] = folder;
      Print("  output: " + folder + kCrashRunOutput +
            "\n  repeat it with: " + RepeatCommand(options_, point));
    }
    report_["points"].push_back(std::move(json));
    return Status::Ok();
  }

  /// Returns an error if the whole test must stop.
  Result<CrashRun> Run(CrashPoint point, const std::string& folder, const std::string& step) {
    const Result<Micros> timeout =
        TimeoutOf({.config = {}, .key = {}, .timeout = options_.seconds});
    if (!timeout.ok()) {
      return timeout.status();
    }
    system::Progress progress(system::Progress::Terminal(), 0);
    progress.Show(0, 0, [&step] { return step + " ..."; });
    Result<CrashRun> run = RunWithCrash(options_.command, point, timeout.value(), folder);
    interruption_ = run.ok() && run->interruption != 0 ? run->interruption : TakeEnd();
    if (interruption_ != 0) {
      Discard(folder);
      return Status::Other("interrupted");
    }
    if (!run.ok()) {
      return Status::Other(run.status().message() + "\nthe files of this run are in " + folder);
    }
    if (run->exit_code == SupervisedCommand::kCantRun && run->writes == 0 && !HasOutput(folder)) {
      Discard(folder);
      return Status::Usage("can't run " + text::Quote(options_.command.front(), PATH_MAX) +
                           "; check that it exists and is executable, and write ./NAME for a file "
                           "in this directory");
    }
    return run;
  }

  static bool HasOutput(const std::string& folder) {
    std::error_code ignored;
    return !std::filesystem::is_empty(folder + kCrashRunOutput, ignored);
  }

  static void Discard(const std::string& folder) {
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
  }

  void Print(const std::string& line) const {
    if (!options_.json) {
      *streams_.out << line << std::endl;
    }
  }

  CrashtestOptions options_;
  Streams streams_;
  std::string root_;  // Holds one folder for each run.
  text::Json report_ = {{"writes", nullptr}, {"sampled", false}, {"points", text::Json::array()}};
  std::size_t failures_ = 0;
  int interruption_ = 0;
};

}  // namespace

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto options = std::make_shared<CrashtestOptions>();
  CLI::App* command =
      app->add_subcommand("crashtest", "Test an application against a crash at each of its writes");
  AddCommandArgument(command, &options->command);
  command
      ->add_option_function<std::string>(
          "--point", [options](const std::string& word) { options->point = word; },
          "test only this crash point, such as 2:before or 2:after")
      ->type_name("POINT");
  command
      ->add_option("--timeout", options->seconds,
                   "how long one run of COMMAND may take (default: 60s)")
      ->type_name("TIME");
  command->add_flag("--json", options->json, "print JSON");
  command->footer(
      "COMMAND runs once to count its writes, and then twice for each write: the node crashes "
      "before or after committing it, and restarts. Each run gets a new cluster of one node, in "
      "$CAIRN_CONFIG, $ETCDCTL_ENDPOINTS and $CAIRN_HTTP_URL. COMMAND must exit 0 only if its data "
      "are correct.\n\n"
      "It exits 3 if a crash point did not pass, and 2 if COMMAND fails without a crash or writes "
      "nothing.");
  command->callback(
      [options, context] { *context->exit_code = Crashtest(*options, context->streams).Main(); });
}

}  // namespace cairn::cli
