#pragma once
// Runs a crash test: records an application's calls, tests each crash point, and gives the verdict.

#include <cstdint>
#include <optional>
#include <string>

#include "cli/common/streams.h"
#include "crashtest/run_driver.h"

namespace cairn::cli {

struct CrashtestOptions {
  crashtest::RunOptions run;
  std::string faults = "all";
  std::optional<std::string> point;
  std::string call;
  std::string process;
  std::uint32_t mark = 0;
  std::optional<double> timeout;
  std::optional<double> settle;
  std::optional<double> outage;
  std::string junit;
  std::uint32_t jobs = 1;
  bool all_calls = false;
  bool fail_fast = false;
  bool json = false;
  bool begin = false;
  bool end = false;
  std::optional<std::uint16_t> forward_to;
};

/// Returns the exit code.
[[nodiscard]] int RunCrashtest(const CrashtestOptions& options, const Streams& streams);

}  // namespace cairn::cli
