#include "crashtest/junit_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/input_error.h"
#include "base/text/text.h"
#include "offline/output_file.h"

namespace cairn::crashtest {
namespace {

constexpr std::string_view kJUnitStart = R"(<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="cairn crashtest" )";

/// Makes any bytes valid in an element or an attribute. Keeps the line breaks.
std::string EscapeXml(std::string_view bytes) {
  std::string lines;
  for (std::size_t end = 0; end != std::string_view::npos; bytes.remove_prefix(end + 1)) {
    end = bytes.find('\n');
    lines += text::EscapeForTerminal(bytes.substr(0, end)) + (end < bytes.size() ? "\n" : "");
  }
  std::string xml;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (const auto sequence = lines.substr(i, 3); sequence == "\uFFFE" || sequence == "\uFFFF") {
      xml += "\uFFFD";  // XML forbids these two characters.
      i += 2;
    } else {
      xml += std::string_view("&<>\"").find(lines[i]) != std::string_view::npos
                 ? fmt::format("&#{};", static_cast<unsigned char>(lines[i]))
                 : std::string(1, lines[i]);
    }
  }
  return xml;
}

std::string JUnitXml(const JUnitSuite& suite, const std::vector<PointReport>& reports) {
  std::string cases;
  std::map<std::string, std::size_t> counts;  // By element.
  const auto add = [&](const std::string& name, Micros duration, const std::string& element,
                       const std::string& message, const std::string& body,
                       const std::string& output = "") {
    ++counts["testcase"];
    ++counts[element];
    cases += fmt::format(R"(    <testcase classname="{}" name="{}" time="{:.3f}">)",
                         EscapeXml(suite.name), EscapeXml(name),
                         static_cast<double>(duration) / kSecond);
    if (!element.empty()) {
      cases += fmt::format(R"(<{0} message="{1}">{2}</{0}>)", element, EscapeXml(message),
                           EscapeXml(body));
    }
    cases += output.empty() ? "" : "<system-out>" + EscapeXml(output) + "</system-out>";
    cases += "</testcase>\n";
  };
  for (const PointReport& report : reports) {
    add(report.test_name, report.duration,
        report.is_failure()                   ? "failure"
        : report.verdict == Verdict::kSkipped ? "skipped"
                                              : "",
        report.title + " ... " + report.result, report.details,
        fmt::format("{}; recovery: {:.1f} s\n{}", report.result,
                    static_cast<double>(report.recovery) / kSecond, report.interventions));
  }
  for (const auto& [fault, reason] : suite.untried) {
    add(fmt::format("fault {}", GetFaultSpec(fault).name), 0, "skipped", "not tried: " + reason,
        "");
  }
  for (const std::string& omission : suite.left_out) {
    add(omission.substr(0, omission.find(':')), 0, "skipped", omission, "");
  }
  if (!suite.error.empty()) {
    add("the whole test", 0, "error", suite.error.substr(0, suite.error.find('\n')), suite.error);
  }
  const std::string totals =
      fmt::format(R"(tests="{}" failures="{}" errors="{}" skipped="{}" time="{:.3f}")",
                  counts["testcase"], counts["failure"], counts["error"], counts["skipped"],
                  static_cast<double>(suite.duration) / kSecond);
  return fmt::format(R"({3}{0}>
  <testsuite name="{1}" {0}>
{2}  </testsuite>
</testsuites>
)",
                     totals, EscapeXml(suite.name), cases, kJUnitStart);
}

}  // namespace

Status WriteJUnitFile(const std::string& path, const JUnitSuite& suite,
                      const std::vector<PointReport>& reports, bool is_final) {
  Result<offline::OutputFile> file =
      offline::OutputFile::Create(path, {.name = "a JUnit file of `cairn crashtest`",
                                         .magic = kJUnitStart,
                                         .mode = std::nullopt,
                                         .allows_stream = true});
  CAIRN_RETURN_IF_ERROR(file.status());
  return file->is_stream() && !is_final ? Status::Ok()
                                        : std::move(file).value().Publish(JUnitXml(suite, reports));
}

}  // namespace cairn::crashtest
