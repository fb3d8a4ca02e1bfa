#pragma once
// `cairn bench`: measures the speed of a running cluster. Each run is a Load of its own. Its result
// is printed on standard output as soon as it ends, as a table for people or as one JSON object per
// run. Its progress is shown on standard error if that is a terminal.

#include <cstdint>
#include <string>
#include <vector>

#include "cli/streams.h"

namespace cairn::cli {

/// The arguments of the verb.
struct BenchCommand {
  std::string op = "put";
  std::vector<std::uint32_t> clients = {16};
  std::size_t connections = 0;                  ///< 0: ten, or one per client if fewer.
  std::vector<std::string> nodes = {"leader"};  ///< Ids, "leader" or "all".
  double rate = 0;
  std::uint64_t keys = 100'000;
  std::size_t value_size = 100;
  double warmup = 2;
  double seconds = 10;
  int runs = 1;
  bool fill = false;
  bool keep = false;
};

/// Runs the benchmark. The exit code is 0 if no operation failed, else that of the most frequent
/// error.
int RunBench(const BenchCommand& command, const GlobalOptions& global, const Streams& streams);

/// Adds the verb to the program, as AddClientCommands does with the others.
void AddBench(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
