#pragma once
// Formats the output of `cairn bench`: a table row or JSON object per run, and a progress line.

#include <string>
#include <vector>

#include "base/text/json.h"
#include "cli/load/load_generator.h"

namespace cairn::load {

/// The options and the result of one run.
struct BenchRun {
  std::string op;  ///< "put", "get", "mix" or "fill".
  LoadOptions options;
  int number = 1;  ///< Counts the runs with the same options, from 1.
  LoadResult result;
  double cpu = 0;  ///< CPU use of the load generator itself; 1.0 is one full core.
};

/// The heading and each row are one line that ends in a newline.
[[nodiscard]] std::string FormatBenchHeading();
[[nodiscard]] std::string FormatBenchRow(const BenchRun& run);
/// Returns a row with the median of each column. Requires: `runs` is not empty.
[[nodiscard]] std::string FormatBenchMedian(const std::vector<BenchRun>& runs);
/// Returns a line for each problem that the row does not show: errors by kind, retries, reads that
/// found no key, operations that never started, and missing connections. May be empty.
[[nodiscard]] std::string FormatBenchRemarks(const BenchRun& run);

/// Returns an object with the fields op, clients, connections, nodes, rate, keys, value_size,
/// warmup, seconds, run, operations, throughput, p50_us, p90_us, p99_us, p999_us, max_us, mean_us,
/// errors (counts by name), retries, not_found, late, longest_gap_us and cpu.
[[nodiscard]] text::Json BenchJson(const BenchRun& run);

/// Returns the progress line, without a newline.
[[nodiscard]] std::string FormatBenchProgress(const BenchRun& run, const LoadProgress& progress);

}  // namespace cairn::load
