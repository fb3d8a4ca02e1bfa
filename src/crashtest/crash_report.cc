#include "crashtest/crash_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <fstream>
#include <numeric>
#include <set>

#include "base/text/input_error.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "offline/new_cluster_text.h"

namespace cairn::crashtest {
namespace {

constexpr std::size_t kMaxOutputLines = 12;
constexpr std::size_t kMaxOutputLineBytes = 300;
constexpr std::streamoff kOutputTailBytes = 16 * 1024;
constexpr std::size_t kRowsBeforePoint = 8;
constexpr std::size_t kRowsAfterPoint = 24;
constexpr std::size_t kMaxLaterNotes = 12;
constexpr std::size_t kMaxColumnWidth = 60;
constexpr Micros kSlowReplyThreshold = kSecond / 2;

enum class TableDetail : std::uint8_t {
  kCalls,   ///< Calls under the prefix, and late or failed keep-alives.
  kEvents,  ///< Also the events that watches received.
  kAll,     ///< Everything from the start of the command.
};

struct CallRow {
  const CallRecord* call;
  bool is_point = false;
  std::size_t repeats = 1;
};

double CallSeconds(Micros time) { return static_cast<double>(time) / kSecond; }

bool IsRelevantCall(const CallRecord& call, TableDetail detail) {
  if (call.kind() == NOTE && !call.name().empty() && !call.has_failed() &&
      detail == TableDetail::kCalls) {
    return false;
  }
  if (call.kind() == KEEP_ALIVE) {
    return call.has_failed() || call.outcome().empty() || call.took() >= kSlowReplyThreshold;
  }
  return !call.is_outside_prefix() || call.lease() != 0;
}

std::vector<CallRow> BuildCallRows(const CrashRun& run, TableDetail detail) {
  std::vector<CallRow> rows;
  // The test logs its own notes at once, and the node's records only at the next poll.
  std::vector<int> order(static_cast<std::size_t>(run.calls_size()));
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&run](int index) { return run.calls(index).time(); });
  for (const int i : order) {
    const CallRecord& call = run.calls(i);
    const bool is_point = run.is_reached() && i == static_cast<int>(run.point());
    if (!is_point && detail != TableDetail::kAll && !IsRelevantCall(call, detail)) {
      continue;
    }
    const CallRecord* const last =
        rows.empty() || rows.back().is_point ? nullptr : rows.back().call;
    if (last != nullptr && !is_point && last->name() == call.name() &&
        last->port() == call.port() && last->process() == call.process() &&
        last->detail() == call.detail() && last->outcome() == call.outcome()) {
      ++rows.back().repeats;
    } else {
      rows.push_back({&call, is_point});
    }
  }
  return rows;
}

std::string DescribeCallOutcome(const CallRecord& call) {
  std::string outcome = call.outcome().empty() ? "no reply" : call.outcome();
  outcome += call.has_timed_out() ? "; the call timed out" : "";
  return call.took() < kSlowReplyThreshold
             ? outcome
             : fmt::format("{}, after {:.1f} s", outcome, CallSeconds(call.took()));
}

std::string FormatCallRow(const CallRow& row, Micros start_time, int endpoints, std::size_t width) {
  const CallRecord& call = *row.call;
  std::string line = fmt::format("  {} {:5.1f} s  ", row.is_point ? '>' : ' ',
                                 CallSeconds(call.time() - std::min(start_time, call.time())));
  if (call.name().empty()) {
    line += "-- " + call.outcome();
  } else {
    line += call.process().empty() ? "" : fmt::format("{:9} ", call.process());
    if (endpoints > 1) {
      line += call.port() < ETCD_PORT ? "   " : fmt::format("@{} ", call.port() - ETCD_PORT + 1);
    }
    const std::string number = call.number() == 0 || call.kind() == KEEP_ALIVE
                                   ? ""
                                   : fmt::format("{} {}", CallKindName(call.kind()), call.number());
    line += fmt::format("{:9} {:{}}  {}", number, call.name() + call.detail(), width,
                        DescribeCallOutcome(call));
  }
  return line + (row.repeats > 1 ? fmt::format(" ({} times)\n", row.repeats) : "\n");
}

/// Lists calls with their times and outcomes. Consecutive equal calls share a line. Except with
/// kAll, lists only the calls around the point.
std::string FormatCallTable(const CrashRun& run, int endpoints, TableDetail detail) {
  const bool is_complete = detail == TableDetail::kAll;
  const std::vector<CallRow> rows = BuildCallRows(run, detail);
  const auto point =
      static_cast<std::size_t>(std::ranges::find_if(rows, &CallRow::is_point) - rows.begin());
  const std::size_t first = is_complete ? 0 : point - std::min(point, kRowsBeforePoint);
  const std::size_t end =
      is_complete ? rows.size() : std::min(rows.size(), point + 1 + kRowsAfterPoint);
  std::size_t width = 1;
  for (std::size_t i = first; i < end; ++i) {
    const std::size_t size = rows[i].call->name().size() + rows[i].call->detail().size();
    width = std::max(width, std::min(size, kMaxColumnWidth));
  }
  std::string table = first > 0 ? "      ...\n" : "";
  for (std::size_t i = first; i < end; ++i) {
    table += FormatCallRow(rows[i], run.began(), endpoints, width);
  }
  table += end < rows.size() ? "      ... calls.log beside the output has all calls\n" : "";
  for (std::size_t i = end, notes = 0; i < rows.size() && notes < kMaxLaterNotes; ++i) {
    if (rows[i].call->name().empty()) {
      table += FormatCallRow(rows[i], run.began(), endpoints, width);
      ++notes;
    }
  }
  return table;
}

/// Quotes an argument for any POSIX shell. Unprintable bytes are written as calls of printf, except
/// newlines, which command substitution would drop.
std::string QuoteShellArg(const std::string& arg) {
  std::string joined = arg;
  std::erase(joined, '\n');
  const bool is_printable = text::EscapeForTerminal(joined) == joined;
  std::string quoted;
  for (const char c : offline::ShellQuote(arg)) {
    quoted += is_printable || c == '\n' || (c >= ' ' && c <= '~')
                  ? std::string(1, c)
                  : fmt::format(R"sh('"$(printf '\{:03o}')"')sh", static_cast<unsigned char>(c));
  }
  return arg.empty() ? "''" : quoted;
}

/// Returns the point as a call of the process that the fault has hit in this run.
CrashPoint PinToProcess(CrashPoint point, const CrashRun& run) {
  if (const auto index = static_cast<int>(run.point());
      run.is_reached() && point.process != run.calls(index).process()) {
    point.process = run.calls(index).process();
    point.occurrence = static_cast<std::uint32_t>(
        std::count_if(run.calls().begin(), run.calls().begin() + index + 1,
                      [&point](const CallRecord& call) { return point.Matches(call); }));
  }
  return point;
}

std::string FormatPointFlags(const CrashPoint& point) {
  return fmt::format("--point {}:{}{}{}{}", point.occurrence, GetFaultSpec(point.fault).name,
                     point.name.empty() ? "" : " --call " + QuoteShellArg(point.name),
                     point.process.empty() ? "" : " --process " + QuoteShellArg(point.process),
                     point.mark == 0 ? "" : fmt::format(" --mark {}", point.mark));
}

std::string FormatReproCommand(const RunOptions& options, const CrashPoint& point) {
  std::string line = "cairn crashtest " + FormatPointFlags(point);
  const auto add = [&line](bool is_given, const char* option, const std::string& value) {
    line += is_given ? fmt::format(" {} {}", option, QuoteShellArg(value)) : "";
  };
  const auto seconds = [](Micros time) {
    return fmt::format("{}", static_cast<double>(time) / 1e6);
  };
  add(!options.prefix.empty(), "--prefix", options.prefix);
  add(!options.setup.empty(), "--setup", options.setup);
  for (const std::string& service : options.services) {
    add(true, "--service", service);
  }
  add(!options.check.empty(), "--check", options.check);
  add(options.etcd_port != 0, "--etcd-port", std::to_string(options.etcd_port));
  add(options.endpoints != 1, "--endpoints", std::to_string(options.endpoints));
  line += options.is_supervised ? " --supervised" : "";
  add(options.outage.has_value(), "--outage", seconds(options.outage.value_or(0)));
  add(options.settle != RunOptions().settle, "--settle", seconds(options.settle));
  add(options.timeout != RunOptions().timeout, "--timeout", seconds(options.timeout));
  return line + " -- " + FormatShellCommand(options.command);
}

void RemoveColours(std::string* line) {
  for (std::size_t at = 0; (at = line->find("\x1b[", at)) != std::string::npos;) {
    const std::size_t end = line->find_first_not_of("0123456789;", at + 2);
    if (end != std::string::npos && (*line)[end] == 'm') {
      line->erase(at, end + 1 - at);
    } else {
      ++at;
    }
  }
}

std::string DescribeExitCode(int code) {
  return code == kTimedOutExitCode ? "timed out" : fmt::format("exited {}", code);
}

std::string DescribeProcessOutput(const char* process_name, int code, const std::string& path) {
  const std::string lines = FormatOutputTail(path);
  return fmt::format("  the {} {}{}\n{}", process_name, DescribeExitCode(code),
                     lines.empty() ? ", without output" : "; its output ends with:", lines);
}

bool HasUnexcusedServiceExit(const RunOptions& options, const CrashRun& run) {
  return run.has_restarted_service() && !run.allows_service_exit() && !options.is_supervised;
}

/// Returns each distinct intervention once, in order, with the number of its repetitions.
std::vector<std::string> SummarizeInterventions(const CrashRun& run) {
  std::vector<std::string> lines;
  std::set<std::string> seen;
  for (const std::string& act : run.interventions()) {
    if (seen.insert(act).second) {
      const auto count = std::ranges::count(run.interventions(), act);
      lines.push_back(count > 1 ? fmt::format("{} ({} times)", act, count) : act);
    }
  }
  return lines;
}

const char* ExplainCrashRun(const CrashPoint& point, const CrashRun& run) {
  if (run.is_reached()) {
    return point.fault == Fault::kAfter && run.is_variant()
               ? "The node applied the write, but the connection was cut before the reply."
               : GetFaultSpec(point.fault).explanation;
  }
  return run.exit_code() != 0 || run.check_exit_code() != 0 ? "This run failed without any fault."
         : point.baseline == nullptr
             ? "The command did not make this call. Leave out --point to test all its calls."
             : "The command did not make this call. It must start each run afresh, so keep its "
               "files in $CAIRN_RUN_DIR.";
}

std::string FormatFailureDetails(const RunOptions& options, const CrashPoint& point,
                                 const CrashRun& run, const std::string& folder) {
  const bool hits_watches = (point.fault >= Fault::kWatch && point.fault <= Fault::kOutage) ||
                            point.fault == Fault::kFreeze;
  const TableDetail detail = hits_watches ? TableDetail::kEvents : TableDetail::kCalls;
  std::string details = fmt::format(
      "  {}\n{}{}{}", ExplainCrashRun(point, run), FormatCallTable(run, options.endpoints, detail),
      FormatServiceOutput(options, folder),
      DescribeProcessOutput("command", run.exit_code(), folder + kCommandOutputFile));
  if (!options.check.empty()) {
    details += DescribeProcessOutput("check", run.check_exit_code(), folder + kCheckOutputFile);
  }
  if (HasUnexcusedServiceExit(options, run)) {
    details +=
        "  A service must survive this fault. If a supervisor restarts it in production, pass "
        "--supervised.\n";
  } else if (run.is_failover() && run.exit_code() != 0) {
    details += "  The cluster was available at another endpoint, so the command must exit 0.\n";
  } else if (options.check.empty() && run.allows_failure() &&
             run.exit_code() != kTimedOutExitCode) {
    details +=
        "  Without --check, the command must recover and exit 0. If it may stop with an error, "
        "verify its data with --check.\n";
  }
  return fmt::format("{}  output: {}{}\n  repeat it with: {}\n", details,
                     text::EscapeForTerminal(folder), kCommandOutputFile,
                     FormatReproCommand(options, point));
}

std::string DescribeVerdict(Verdict verdict, const CrashPoint& point, const CrashRun& run) {
  const auto call_count = static_cast<std::uint64_t>(std::ranges::count_if(
      run.calls(), [&point](const CallRecord& call) { return point.Matches(call); }));
  const std::string noun = point.name.empty() ? CallKindName(point.kind) : "such call";
  switch (verdict) {
    case Verdict::kPassed:
      return run.exit_code() == 0 ? "ok"
                                  : fmt::format("ok (exit {}; the check passed)", run.exit_code());
    case Verdict::kSkipped:
      return "skipped (" + run.skipped() + ")";
    case Verdict::kFailed:
      return run.check_exit_code() != 0
                 ? fmt::format("FAILED (check: exit {})", run.check_exit_code())
             : run.exit_code() != 0 ? fmt::format("FAILED (exit {})", run.exit_code())
                                    : "FAILED (a service exited)";
    case Verdict::kTimedOut:
      return "TIMED OUT";
    case Verdict::kNotReached:
      break;
  }
  return fmt::format("NOT REACHED (exit {} after {})", run.exit_code(),
                     text::Plural(call_count, noun.c_str(), noun == "watch" ? "es" : "s"));
}

/// Returns the last line that the check printed if it failed, or else the command's last line.
std::string LastLineOfFailure(const CrashRun& run, const std::string& folder) {
  const std::string lines = FormatOutputTail(
      folder + (run.check_exit_code() != 0 ? kCheckOutputFile : kCommandOutputFile));
  return lines.empty() ? "" : lines.substr(lines.rfind('\n', lines.size() - 2) + 1);
}

/// `call` is the call that the fault hit, or null.
std::string PointTitle(const CrashPoint& point, const CrashRun& run, const CallRecord* call) {
  const FaultSpec& spec = GetFaultSpec(point.fault);
  return call == nullptr && !point.name.empty()
             ? fmt::format("{}, occurrence {}, fault {}",
                           WithProcess(text::EscapeForTerminal(point.name), point.process),
                           point.occurrence, spec.name)
         : call == nullptr
             ? fmt::format("{} {}, fault {}", CallKindName(point.kind), point.number, spec.name)
             : fmt::format("{} {}{}: {}", CallKindName(call->kind()), call->number(),
                           WithProcess(call->kind() == KEEP_ALIVE ? "" : ", " + call->name(),
                                       call->process()),
                           run.revoked_ttl() == 0
                               ? spec.effect
                               : fmt::format("held until the test revokes a lease of {} s",
                                             run.revoked_ttl()));
}

}  // namespace

std::string FormatShellCommand(const std::vector<std::string>& command) {
  std::string line;
  for (const std::string& arg : command) {
    line += (line.empty() ? "" : " ") + QuoteShellArg(arg);
  }
  return line;
}

std::string FormatServiceOutput(const RunOptions& options, const std::string& folder) {
  std::string output;
  for (std::size_t i = 0; i < options.services.size(); ++i) {
    const std::string lines = FormatOutputTail(folder + ServiceOutputFile(i));
    output += lines.empty()
                  ? fmt::format("  service {} has printed nothing\n", i + 1)
                  : fmt::format("  the output of service {} ends with:\n{}", i + 1, lines);
  }
  return output;
}

Verdict JudgeRun(const RunOptions& options, const CrashRun& run) {
  if (run.exit_code() == kTimedOutExitCode || run.check_exit_code() == kTimedOutExitCode) {
    return Verdict::kTimedOut;
  }
  if (!run.is_reached() && run.skipped().empty()) {
    return Verdict::kNotReached;
  }
  const bool may_fail = run.allows_failure() && !options.check.empty();
  return run.check_exit_code() != 0 || (run.exit_code() != 0 && !may_fail) ||
                 HasUnexcusedServiceExit(options, run)
             ? Verdict::kFailed
         : run.skipped().empty() ? Verdict::kPassed
                                 : Verdict::kSkipped;
}

PointReport BuildPointReport(const RunOptions& options, const CrashPoint& point,
                             const CrashRun& run, const std::string& folder) {
  constexpr std::array kResults = {"passed", "skipped", "failed", "timed_out", "not_reached"};
  const FaultSpec& spec = GetFaultSpec(point.fault);
  const CallRecord* const call =
      run.is_reached() ? &run.calls(static_cast<int>(run.point())) : nullptr;
  const CrashPoint hit = PinToProcess(point, run);
  PointReport report;
  report.fault = point.fault;
  report.is_injected = run.is_reached() && run.skipped().empty();
  report.verdict = JudgeRun(options, run);
  report.title = PointTitle(point, run, call);
  report.result = DescribeVerdict(report.verdict, point, run);
  if (report.is_failure()) {
    report.details = FormatFailureDetails(options, hit, run, folder);
    report.summary =
        fmt::format("  output: {}{}\n  repeat it with: {}\n", text::EscapeForTerminal(folder),
                    kCommandOutputFile, FormatPointFlags(hit));
    // With a service the command only observes, so equal output need not mean the same cause.
    const std::string last_line = LastLineOfFailure(run, folder);
    report.symptom =
        last_line.empty()
            ? ""
            : fmt::format("{} {} {} {}", spec.name, report.result,
                          options.services.empty() ? "" : WithProcess(point.name, hit.process),
                          last_line);
    std::ofstream(folder + "/calls.log")
        << FormatCallTable(run, options.endpoints, TableDetail::kAll);
  }
  report.test_name =
      fmt::format("{}:{} {}{}", point.occurrence, spec.name, WithProcess(point.name, point.process),
                  point.mark == 0 ? "" : fmt::format(" after mark {}", point.mark));
  report.duration = run.took();
  const auto code = [](int exit_code) {
    return exit_code == kTimedOutExitCode ? text::Json() : text::Json(exit_code);
  };
  const CallKind kind = point.baseline == nullptr && call != nullptr ? call->kind() : point.kind;
  report.json = {{kind == KEEP_ALIVE ? "keep_alive" : CallKindName(kind), point.number},
                 {"crash", spec.name},
                 {"request", call != nullptr ? text::Json(call->name()) : text::Json()},
                 {"result", kResults.at(static_cast<std::size_t>(report.verdict))},
                 {"exit_code", code(run.exit_code())},
                 {"folder", report.is_failure() ? text::Json(folder) : text::Json()}};
  if (!hit.process.empty()) {
    report.json["process"] = hit.process;
  }
  if (!options.check.empty()) {
    report.json["check_exit_code"] = code(run.check_exit_code());
  }
  if (report.verdict == Verdict::kSkipped) {
    report.json["reason"] = run.skipped();
  }
  report.recovery = run.recovery();
  report.json["recovery_seconds"] = CallSeconds(run.recovery());
  report.json["interventions"] = SummarizeInterventions(run);
  for (const std::string& act : SummarizeInterventions(run)) {
    report.interventions += "  " + act + "\n";
  }
  if (run.revoked_ttl() != 0) {
    report.json["revoked_ttl"] = run.revoked_ttl();
  }
  return report;
}

std::string FormatOutputTail(const std::string& path) {
  std::ifstream file(path, std::ios::ate);
  file.seekg(std::max<std::streamoff>(file.tellg() - kOutputTailBytes, 0));
  std::deque<std::string> lines;
  for (std::string line; std::getline(file, line);) {
    RemoveColours(&line);
    line.erase(line.find_last_not_of("\r\t ") + 1);
    line = line.size() > kMaxOutputLineBytes ? line.substr(0, kMaxOutputLineBytes) + "..." : line;
    if (!line.empty() && (lines.empty() || lines.back() != line)) {
      lines.push_back(line);
    }
  }
  std::string shown;
  for (std::size_t i = lines.size() - std::min(lines.size(), kMaxOutputLines); i < lines.size();
       ++i) {
    shown += "    | " + text::EscapeForTerminal(lines[i]) + "\n";
  }
  return shown;
}

}  // namespace cairn::crashtest
