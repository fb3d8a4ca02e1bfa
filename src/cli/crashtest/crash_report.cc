#include "cli/crashtest/crash_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <fstream>

#include "base/text/mistake.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/offline/new_cluster_words.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kRowsBeforePoint = 8;
constexpr std::size_t kRowsAfterPoint = 20;
constexpr std::size_t kOutputLines = 12;
constexpr std::size_t kOutputLineBytes = 300;
constexpr std::streamoff kOutputTailBytes = 16 * 1024;

std::string EscapeXml(std::string_view lines) {
  std::string xml;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto byte = static_cast<unsigned char>(lines[i]);
    if (const auto three = lines.substr(i, 3); three == "\uFFFE" || three == "\uFFFF") {
      xml += "\uFFFD";  // XML forbids these two characters.
      i += 2;
    } else {
      xml += std::string_view("&<>\"").find(lines[i]) != std::string_view::npos
                 ? fmt::format("&#{};", byte)
                 : std::string(1, lines[i]);
    }
  }
  return xml;
}

/// Quotes a word for any POSIX shell. printf produces the bytes that a terminal would obey or hide, except
/// newlines, which command substitution would drop.
std::string CommandWord(const std::string& word) {
  std::string joined = word;
  std::erase(joined, '\n');
  const bool is_printable = text::Printable(joined) == joined;
  std::string quoted;
  for (const char c : offline::ShellWord(word)) {
    quoted += is_printable || c == '\n' || (c >= ' ' && c <= '~')
                  ? std::string(1, c)
                  : fmt::format(R"sh('"$(printf '\{:03o}')"')sh", static_cast<unsigned char>(c));
  }
  return word.empty() ? "''" : quoted;
}

std::string RepeatCommand(const RunOptions& options, const CrashPoint& point, const CrashRun& run) {
  // A number can't name a call whose position differs between runs.
  const bool has_moved =
      run.is_reached && !point.identity.empty() && run.calls[run.point].number != point.number;
  std::string line =
      fmt::format("cairn crashtest --point {}:{}", has_moved ? point.occurrence : point.number,
                  RowOf(point.fault).name);
  const auto add = [&line](bool is_given, const char* option, const std::string& value) {
    line += is_given ? fmt::format(" {} {}", option, CommandWord(value)) : "";
  };
  const auto seconds = [](Micros time) {
    return fmt::format("{}", static_cast<double>(time) / 1e6);
  };
  add(has_moved, "--call", point.identity);
  add(!options.setup.empty(), "--setup", options.setup);
  add(!options.check.empty(), "--check", options.check);
  add(options.etcd_port != 0, "--etcd-port", std::to_string(options.etcd_port));
  add(options.settle != RunOptions().settle, "--settle", seconds(options.settle));
  add(options.timeout != RunOptions().timeout, "--timeout", seconds(options.timeout));
  line += " --";
  for (const std::string& word : options.command) {
    line += " " + CommandWord(word);
  }
  return line;
}

/// Lists the calls around the point, or the last calls if it was not reached. Equal calls in a row share a line.
std::string CallTable(const CrashRun& run) {
  struct Row {
    const LoggedCall* call;
    std::size_t repeats = 1;
  };
  std::vector<Row> rows;
  std::size_t point = 0;
  for (const LoggedCall& call : run.calls) {
    const LoggedCall* const last = rows.empty() ? nullptr : rows.back().call;
    if (last != nullptr && !call.is_breakpoint && !last->is_breakpoint && last->name == call.name &&
        last->detail == call.detail && last->outcome == call.outcome) {
      ++rows.back().repeats;
    } else {
      rows.push_back({&call});
    }
    point = !run.is_reached || call.is_breakpoint ? rows.size() - 1 : point;
  }
  const std::size_t first = point - std::min(point, kRowsBeforePoint);
  const std::size_t end = std::min(rows.size(), point + 1 + kRowsAfterPoint);
  std::size_t width = 0;
  for (std::size_t i = first; i < end; ++i) {
    width = std::max(width, rows[i].call->name.size() + rows[i].call->detail.size());
  }
  std::string table = first > 0 ? "      ...\n" : "";
  for (std::size_t i = first; i < end; ++i) {
    const LoggedCall& call = *rows[i].call;
    const bool is_note = call.kind == api::CallKind::kNote;
    table += call.name.empty()
                 ? "      -- " + call.outcome
                 : fmt::format("    {} {:9} {:{}}  {}", run.is_reached && i == point ? '>' : ' ',
                               is_note ? "" : fmt::format("{} {}", NameOf(call.kind), call.number),
                               call.name + call.detail, width,
                               call.outcome.empty() ? "no reply" : call.outcome);
    table += rows[i].repeats > 1 ? fmt::format(" ({} times)\n", rows[i].repeats) : "\n";
  }
  table += end < rows.size() ? "      ...\n" : "";
  for (std::size_t i = end; i < rows.size(); ++i) {
    table += rows[i].call->name.empty() ? "      -- " + rows[i].call->outcome + "\n" : "";
  }
  return table;
}

std::string ExitText(int code) {
  return code == kNoExitCode ? "timed out" : fmt::format("exited {}", code);
}

std::string OutputText(const char* who, int code, const std::string& path) {
  const std::string lines = LastLinesOf(path);
  return fmt::format("  the {} {}{}\n{}", who, ExitText(code),
                     lines.empty() ? ", without output" : "; its output ends with:", lines);
}

std::string Details(const RunOptions& options, const CrashPoint& point, const CrashRun& run,
                    const std::string& folder) {
  const FaultRow& row = RowOf(point.fault);
  const bool has_failed = run.exit_code != 0 || run.check_exit_code != 0;
  const char* const sentence =
      !run.is_reached && has_failed ? "This run failed without any fault."
      : !run.is_reached && point.first_run == nullptr
          ? "The command did not make this call. Leave out --point to test all its calls."
      : !run.is_reached ? "The command did not make this call. It must start each run afresh, so "
                          "keep its files in $CAIRN_RUN_DIR."
      : run.only_cuts   ? "The node applied the write, but the connection was cut before the reply."
                        : row.sentence;
  std::string details = fmt::format("  {}\n{}{}", sentence, CallTable(run),
                                    OutputText("command", run.exit_code, folder + kCommandOutput));
  if (!options.check.empty()) {
    details += OutputText("check", run.check_exit_code, folder + kCheckOutput);
  } else if (row.allows_failure && run.is_reached && run.exit_code != kNoExitCode) {
    details +=
        "  Without --check, the command must recover and exit 0. If it may stop with an error, "
        "verify its data with --check.\n";
  }
  return details + "  output: " + text::Printable(folder) + kCommandOutput +
         "\n  repeat it with: " + RepeatCommand(options, point, run) + "\n";
}

std::string ResultText(Verdict verdict, api::CallKind kind, const CrashRun& run) {
  const auto made =
      static_cast<std::uint64_t>(std::ranges::count(run.calls, kind, &LoggedCall::kind));
  switch (verdict) {
    case Verdict::kPassed:
      return run.exit_code == 0 ? "ok"
                                : fmt::format("ok (exit {}; the check passed)", run.exit_code);
    case Verdict::kSkipped:
      return "skipped (" + run.skipped + ")";
    case Verdict::kFailed:
      return run.check_exit_code != 0 ? fmt::format("FAILED (check: exit {})", run.check_exit_code)
                                      : fmt::format("FAILED (exit {})", run.exit_code);
    case Verdict::kTimedOut:
      return "TIMED OUT";
    case Verdict::kNotReached:
      break;
  }
  return fmt::format(
      "NOT REACHED (exit {} after {})", run.exit_code,
      text::Plural(made, NameOf(kind).c_str(), kind == api::CallKind::kWatch ? "es" : "s"));
}

}  // namespace

Verdict Judge(const RunOptions& options, Fault fault, const CrashRun& run) {
  if (run.exit_code == kNoExitCode || run.check_exit_code == kNoExitCode) {
    return Verdict::kTimedOut;
  }
  if (!run.is_reached && run.skipped.empty()) {
    return Verdict::kNotReached;
  }
  const bool may_fail = run.is_reached && RowOf(fault).allows_failure && !options.check.empty();
  return run.check_exit_code != 0 || (run.exit_code != 0 && !may_fail) ? Verdict::kFailed
         : run.skipped.empty()                                         ? Verdict::kPassed
                                                                       : Verdict::kSkipped;
}

PointReport ReportPoint(const RunOptions& options, const CrashPoint& point, const CrashRun& run,
                        const std::string& folder) {
  constexpr std::array kResults = {"passed", "skipped", "failed", "timed_out", "not_reached"};
  const FaultRow& row = RowOf(point.fault);
  const std::string kind = NameOf(row.kind);
  const LoggedCall* const call = run.is_reached ? &run.calls.at(run.point) : nullptr;
  PointReport report;
  report.verdict = Judge(options, point.fault, run);
  report.title = call != nullptr
                     ? fmt::format("{} {}, {}: {}", kind, point.number, call->name, row.effect)
                 : point.fault <= Fault::kAfter
                     ? fmt::format("write {}, {} its commit", point.number, row.name)
                     : fmt::format("{} {}, fault {}", kind, point.number, row.name);
  report.result = ResultText(report.verdict, row.kind, run);
  report.details = report.is_failure() ? Details(options, point, run, folder) : "";
  report.test_name = fmt::format("{}:{} {}", point.number, row.name, point.identity);
  report.took = run.took;
  const auto code = [](int exit_code) {
    return exit_code == kNoExitCode ? text::Json() : text::Json(exit_code);
  };
  report.json = {{kind, point.number},
                 {"crash", row.name},
                 {"request", call != nullptr ? text::Json(call->name) : text::Json()},
                 {"result", kResults.at(static_cast<std::size_t>(report.verdict))},
                 {"exit_code", code(run.exit_code)},
                 {"folder", report.is_failure() ? text::Json(folder) : text::Json()}};
  if (!options.check.empty()) {
    report.json["check_exit_code"] = code(run.check_exit_code);
  }
  if (report.verdict == Verdict::kSkipped) {
    report.json["reason"] = run.skipped;
  }
  return report;
}

std::string LastLinesOf(const std::string& path) {
  std::ifstream file(path, std::ios::ate);
  file.seekg(std::max<std::streamoff>(file.tellg() - kOutputTailBytes, 0));
  std::deque<std::string> lines;
  for (std::string line; std::getline(file, line);) {
    line.erase(line.find_last_not_of("\r\t ") + 1);
    if (!line.empty()) {
      lines.push_back(line.size() > kOutputLineBytes ? line.substr(0, kOutputLineBytes) + "..."
                                                     : line);
    }
  }
  std::string shown;
  for (std::size_t i = lines.size() - std::min(lines.size(), kOutputLines); i < lines.size(); ++i) {
    shown += "    | " + text::Printable(lines[i]) + "\n";
  }
  return shown;
}

std::string JUnitXml(const std::vector<PointReport>& reports, const std::string& error) {
  std::string cases;
  const auto add = [&cases](const std::string& name, Micros took, const char* element,
                            const std::string& message, const std::string& body) {
    cases += fmt::format(R"(  <testcase classname="cairn.crashtest" name="{}" time="{:.3f}">)",
                         EscapeXml(text::Printable(name)), static_cast<double>(took) / 1e6);
    if (element != nullptr) {
      cases += fmt::format(R"(<{0} message="{1}">{2}</{0}>)", element,
                           EscapeXml(text::Printable(message)), EscapeXml(body));
    }
    cases += "</testcase>\n";
  };
  for (const PointReport& report : reports) {
    add(report.test_name, report.took,
        report.is_failure()                   ? "failure"
        : report.verdict == Verdict::kSkipped ? "skipped"
                                              : nullptr,
        report.title + " ... " + report.result, report.details);
  }
  if (!error.empty()) {
    add("the whole test", 0, "error", error, "");
  }
  return fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"cairn crashtest\" "
      "tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\">\n{}</testsuite>\n",
      reports.size() + (error.empty() ? 0 : 1),
      std::ranges::count_if(reports, &PointReport::is_failure), error.empty() ? 0 : 1,
      std::ranges::count(reports, Verdict::kSkipped, &PointReport::verdict), cases);
}

}  // namespace cairn::cli
