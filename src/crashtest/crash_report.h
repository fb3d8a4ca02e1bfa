#pragma once
// Judges the run of a crash point, and reports it as text and JSON.

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "crashtest/crash_run.h"

namespace cairn::crashtest {

enum class Verdict : std::uint8_t { kPassed, kSkipped, kFailed, kTimedOut, kNotReached };

[[nodiscard]] Verdict JudgeRun(const RunOptions& options, const CrashRun& run);

struct PointReport {
  Fault fault = Fault::kBefore;
  bool is_injected = false;
  Verdict verdict = Verdict::kPassed;
  std::string title;          ///< The call and the fault.
  std::string result;         ///< For example, "FAILED (exit 1)".
  std::string interventions;  ///< Indented lines on what the test did for the application.
  std::string details;        ///< Indented lines that explain a failure; empty if there is none.
  std::string summary;        ///< Replaces the details if an earlier failure has the same symptom.
  std::string symptom;        ///< The fault and the last line of output; empty without output.
  std::string test_name;
  Micros duration = 0;
  Micros recovery = 0;  ///< See Run.recovery in crashtest.proto.
  text::Json json;

  [[nodiscard]] bool is_failure() const { return verdict > Verdict::kSkipped; }
};

/// Reads the run's output from `folder`. After a failure, also writes calls.log there.
[[nodiscard]] PointReport BuildPointReport(const RunOptions& options, const CrashPoint& point,
                                           const CrashRun& run, const std::string& folder);

/// Returns the last lines of the file, indented and safe to print. Each line ends with a newline.
[[nodiscard]] std::string FormatOutputTail(const std::string& path);

/// Returns the last lines of each service's output, under a heading.
[[nodiscard]] std::string FormatServiceOutput(const RunOptions& options, const std::string& folder);

/// Joins the arguments, quoted for any POSIX shell.
[[nodiscard]] std::string FormatShellCommand(const std::vector<std::string>& command);

}  // namespace cairn::crashtest
