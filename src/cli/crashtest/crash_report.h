#pragma once
// Judges the run of a crash point, and reports it as text, JSON and JUnit XML.

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "cli/crashtest/crash_run.h"

namespace cairn::cli {

enum class Verdict : std::uint8_t { kPassed, kSkipped, kFailed, kTimedOut, kNotReached };

[[nodiscard]] Verdict Judge(const RunOptions& options, Fault fault, const CrashRun& run);

struct PointReport {
  Verdict verdict = Verdict::kPassed;
  std::string title;    ///< The call and the fault.
  std::string result;   ///< As in "FAILED (exit 1)".
  std::string details;  ///< Indented lines that explain a failure; empty if there is none.
  std::string test_name;
  Micros took = 0;
  text::Json json;

  [[nodiscard]] bool is_failure() const { return verdict > Verdict::kSkipped; }
};

/// `folder` has the files of the run.
[[nodiscard]] PointReport ReportPoint(const RunOptions& options, const CrashPoint& point,
                                      const CrashRun& run, const std::string& folder);

/// Returns the last lines of the file, indented and safe to print. Each line ends with a newline.
[[nodiscard]] std::string LastLinesOf(const std::string& path);

/// Returns a JUnit document with a test case for each point. `error`: why the test has stopped early, or empty.
[[nodiscard]] std::string JUnitXml(const std::vector<PointReport>& reports,
                                   const std::string& error);

}  // namespace cairn::cli
