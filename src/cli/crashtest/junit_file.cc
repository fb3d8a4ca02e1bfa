#include "cli/crashtest/junit_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "base/text/input_error.h"
#include "base/text/text.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

std::string EscapeXml(std::string_view lines) {
  std::string xml;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto byte = static_cast<unsigned char>(lines[i]);
    if (const auto sequence = lines.substr(i, 3); sequence == "\uFFFE" || sequence == "\uFFFF") {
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

std::string XmlAttribute(const std::string& value) {
  return EscapeXml(text::EscapeForTerminal(value));
}

std::string JUnitXml(const JUnitSuite& suite, const std::vector<PointReport>& reports) {
  std::string cases;
  std::map<std::string, std::size_t> counts;  // By element.
  const auto add = [&](const std::string& name, Micros duration, const std::string& element,
                       const std::string& message, const std::string& body) {
    ++counts["testcase"];
    ++counts[element];
    cases += fmt::format(R"(    <testcase classname="{}" name="{}" time="{:.3f}">)",
                         XmlAttribute(suite.name), XmlAttribute(name),
                         static_cast<double>(duration) / kSecond);
    if (!element.empty()) {
      cases += fmt::format(R"(<{0} message="{1}">{2}</{0}>)", element, XmlAttribute(message),
                           EscapeXml(body));
    }
    cases += "</testcase>\n";
  };
  for (const PointReport& report : reports) {
    add(report.test_name, report.duration,
        report.is_failure()                   ? "failure"
        : report.verdict == Verdict::kSkipped ? "skipped"
                                              : "",
        report.title + " ... " + report.result, report.details);
  }
  for (const auto& [fault, reason] : suite.untried) {
    add(fmt::format("fault {}", GetFaultSpec(fault).name), 0, "skipped", "not tried: " + reason,
        "");
  }
  if (!suite.error.empty()) {
    add("the whole test", 0, "error", suite.error.substr(0, suite.error.find('\n')), suite.error);
  }
  const std::string totals =
      fmt::format(R"(tests="{}" failures="{}" errors="{}" skipped="{}" time="{:.3f}")",
                  counts["testcase"], counts["failure"], counts["error"], counts["skipped"],
                  static_cast<double>(suite.duration) / kSecond);
  return fmt::format(R"(<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="cairn crashtest" {0}>
  <testsuite name="{1}" {0}>
{2}  </testsuite>
</testsuites>
)",
                     totals, XmlAttribute(suite.name), cases);
}

}  // namespace

Status WriteJUnitFile(const std::string& path, const JUnitSuite& suite,
                      const std::vector<PointReport>& reports, bool is_final) {
  std::error_code ignored;
  const bool is_stream = std::filesystem::is_other(path, ignored);
  if (is_stream && !is_final) {
    return Status::Ok();
  }
  const bool in_place = is_stream || std::filesystem::is_symlink(path, ignored);
  const std::string output_path = in_place ? path : path + ".part";
  if ((std::ofstream(output_path) << JUnitXml(suite, reports)).flush() &&
      (in_place || std::rename(output_path.c_str(), path.c_str()) == 0)) {
    return Status::Ok();
  }
  Status failure = storage::SystemError("write", path, errno);
  std::filesystem::remove(in_place ? "" : output_path, ignored);
  return failure;
}

}  // namespace cairn::cli
