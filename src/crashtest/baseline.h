#pragma once
// Runs the application without a fault, checks that it can be tested, and plans the crash points.

#include <set>
#include <string>

#include "crashtest/point_runner.h"

namespace cairn::crashtest {

struct PlannedTest {
  CrashRun run;
  CrashPlan plan;
};

/// Returns kUsage, with the application's output, if the test could prove nothing.
[[nodiscard]] Result<PlannedTest> RecordBaseline(PointRunner* runner, const RunOptions& options,
                                                 const std::set<Fault>& faults, bool all_calls);

/// Returns an error if the whole test must stop after this run, with or without a fault.
[[nodiscard]] Status CheckRun(const RunOptions& options, const CrashRun& run,
                              const std::string& folder);
void RemoveRunFolder(const std::string& folder);
[[nodiscard]] std::size_t CountCalls(const CrashRun& run, CallKind kind);

}  // namespace cairn::crashtest
