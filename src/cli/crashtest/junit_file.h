#pragma once
// The results of a crash test as JUnit XML, which CI servers display.

#include <map>
#include <string>
#include <vector>

#include "cli/crashtest/crash_report.h"

namespace cairn::cli {

struct JUnitSuite {
  std::string name;  ///< It tells the reports of two commands apart.
  Micros took = 0;
  std::map<Fault, std::string> untried;  ///< With the reason. Each is a skipped case.
  std::string error;  ///< Why the test has not ended well, apart from its points.
};

/// Writes a test case for each point. A regular file is replaced in one step, so that it is complete whenever
/// the test is killed. A pipe or a device is written only if `is_final`.
Status WriteJUnitFile(const std::string& path, const JUnitSuite& suite,
                      const std::vector<PointReport>& reports, bool is_final);

}  // namespace cairn::cli
