#pragma once
// `cairn bench`: measures the performance of a running cluster. Prints each run's result on
// standard output as soon as the run ends, as a table row or a JSON object. Shows progress on
// standard error if that is a terminal.

#include <cstdint>
#include <string>
#include <vector>

#include "cli/common/streams.h"

namespace cairn::cli {

struct BenchArgs {
  std::string op = "put";
  std::vector<std::uint32_t> clients = {16};
  std::size_t connections = 0;                  ///< 0 means ten, or one per client if fewer.
  std::vector<std::string> nodes = {"leader"};  ///< Ids, "leader" or "all".
  double rate = 0;                              ///< Operations per second; 0 means no limit.
  std::uint64_t keys = 100'000;
  std::size_t value_size = 100;
  double warmup = 2;  ///< Seconds.
  double seconds = 10;
  int runs = 1;
  bool fill = false;        ///< Puts every key of the key space first.
  bool keep = false;        ///< Does not delete the keys at the end.
  std::string record = {};  ///< The file that gets the outcome of each write (write_record.h).
};

/// Runs the benchmark and returns the exit code: that of the most frequent error in the last run
/// that had errors, else 8 if the benchmark's keys could not be deleted, else 0. A run with a
/// record expects errors, and fails only if it could record no acknowledged write.
int RunBench(const BenchArgs& args, const GlobalOptions& global, const Streams& streams);

void AddBench(CLI::App* parent, GlobalOptions* global, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
