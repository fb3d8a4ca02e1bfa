#pragma once
// Writes the results of a crash test as JUnit XML, which CI servers display.

#include <map>
#include <string>
#include <vector>

#include "crashtest/crash_report.h"

namespace cairn::crashtest {

struct JUnitSuite {
  std::string name;  ///< Distinguishes the reports of different commands.
  Micros duration = 0;
  std::map<Fault, std::string> untried;  ///< Each becomes a skipped case, with its reason.
  std::vector<std::string> left_out;     ///< Other omissions, each of which becomes a skipped case.
  std::string error;  ///< A failure of the test as a whole, not of a point; empty if none.
};

/// Writes a test case for each point. A regular file is replaced atomically, so it is complete even
/// if the test is killed. A pipe or a device is written only if `is_final`.
Status WriteJUnitFile(const std::string& path, const JUnitSuite& suite,
                      const std::vector<PointReport>& reports, bool is_final);

}  // namespace cairn::crashtest
