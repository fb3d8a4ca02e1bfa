#pragma once
// The load generator of `cairn bench`. It runs many logical clients over a few connections. Each
// connection is a client of the C++ library, so the figures are those that an application gets.
//
//   closed loop   Each client starts its next operation as soon as the previous one finishes.
//   open loop     Operations are due at a fixed rate, and any idle client takes the next one.
//                 Latency counts from the due time, so a stalled cluster can't hide the delay.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <vector>

#include "cli/load/load_result.h"
#include "cli/load/workload.h"
#include "client/cairn/client.h"

namespace cairn::load {

inline constexpr std::uint32_t kMaxLoadClients = 1U << 16;

struct LoadOptions {
  LoadOp op = LoadOp::kPut;
  std::uint32_t clients = 1;     ///< 1 .. kMaxLoadClients
  std::size_t connections = 1;   ///< At least 1. Client i uses connection i % connections.
  std::vector<NodeId> nodes;     ///< Not empty. Connection i goes to nodes[i % nodes.size()].
  double rate = 0;               ///< Operations per second; 0 selects the closed loop.
  std::uint64_t keys = 100'000;  ///< Size of the key space.
  std::size_t value_size = 100;  ///< Bytes.
  Micros warmup = 0;             ///< Not measured.
  Micros duration = 0;           ///< Measured. Ignored for kFill, which ends by itself.
  KeyPrefixes prefixes = {};
  /// Gets each put with its outcome, and its slot if it was applied. No two calls overlap.
  std::function<void(const Client::Operation& put, Code code, Slot slot)> on_write = nullptr;
  /// Is polled between the calls of on_write, and ends the run early by returning true.
  std::function<bool()> should_stop = nullptr;
};

struct LoadProgress {
  Micros elapsed = 0;            ///< Including the warm-up.
  Micros total = 0;              ///< Planned length of the run; 0 if unknown.
  std::uint64_t operations = 0;  ///< Successes so far, including the warm-up.
  std::uint64_t errors = 0;
  double rate = 0;  ///< Operations per second since the previous report.
};

/// The connections and the clock. Tests provide their own.
struct LoadTarget {
  /// Calls Client::RunAsync of that connection.
  std::function<void(std::size_t connection, Client::Operation, std::function<void(Client::Reply)>)>
      run;
  /// Destroys the connections, which ends their operations.
  std::function<void()> close;
  /// Counts the repeated transmissions of all connections.
  std::function<std::uint64_t()> retries;
  std::function<Micros()> now;
  std::function<void(Micros pause)> sleep;
};

class LoadGenerator {
 public:
  using ProgressCallback = std::function<void(const LoadProgress& progress)>;

  LoadGenerator(LoadOptions options, LoadTarget target, std::uint64_t seed);

  /// Runs the load, and closes the target. The result counts failed operations.
  LoadResult Run(const ProgressCallback& on_progress);

 private:
  /// Unlocks `lock` while it starts an operation.
  void StartDueOperations(std::unique_lock<std::mutex>& lock);
  void Finish(std::uint32_t client, const Client::Reply& reply);
  void ReportProgress(Micros now, const ProgressCallback& on_progress);
  [[nodiscard]] Micros DueTime(std::uint64_t number) const;
  [[nodiscard]] bool IsOver(Micros now) const;

  struct OpenOperation {
    Micros due = 0;
    Client::Operation operation;  // It has a value only for on_write.
  };

  const LoadOptions options_;
  const LoadTarget target_;
  const Micros start_;
  std::mutex mutex_;  // Protects the remaining members from the threads of the connections.
  Workload workload_;
  LoadRecorder recorder_;
  std::vector<OpenOperation> clients_;
  std::vector<std::uint32_t> idle_;  // The last one starts first.
  std::uint64_t started_ = 0;
  LoadProgress last_progress_;
};

}  // namespace cairn::load
