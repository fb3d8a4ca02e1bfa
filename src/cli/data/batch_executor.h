#pragma once
// Executes the lines of `cairn batch` in the order that batch.h describes, and prints their results.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "cli/data/export_reader.h"
#include "cli/data/transaction_handlers.h"

namespace cairn::cli {

/// Limits for one call of Client::Run.
inline constexpr std::size_t kMaxLinesPerFlush = 10'000;
inline constexpr std::size_t kMaxBytesPerFlush = std::size_t{8} << 20;

/// What the batch remembers about a line while its operation runs.
struct BatchLineInfo {
  std::size_t number = 0;
  std::size_t element = 0;
  api::LeaseId entry_lease = 0;  // The lease id in the input; 0 if the line is not an entry.
};

struct BatchLine {
  client::Operation operation;
  std::vector<std::string> keys;
  bool runs_alone = false;   // The line has a range.
  bool has_delete = false;   // Either branch has a delete.
  bool flush_after = false;  // The line has a condition, or an empty line follows.
  BatchLineInfo info = {};
};

[[nodiscard]] BatchLine MakeBatchLine(const api::Transaction& transaction);
/// `element` counts from 1 in a JSON list, and is 0 outside a list.
[[nodiscard]] std::string BatchPosition(std::size_t line, std::size_t element);

class BatchExecutor {
 public:
  /// `export_reader` has the leases of the input. The pointers are not owned.
  BatchExecutor(client::Client* client, const Streams& streams, bool json, bool progress,
                ExportReader* export_reader)
      : client_(client),
        streams_(streams),
        json_(json),
        progress_(progress),
        export_(*export_reader) {}

  /// Queues the line. Executes the queue before or after it, if the order requires that.
  Status Enqueue(BatchLine line);
  /// Executes the queued lines.
  Status Flush();

  /// Returns the status of the whole batch, given the status with which its input ended.
  [[nodiscard]] Status Outcome(const Status& run) const {
    return run.ok() ? key_exists_error_ : run;
  }
  void PrintSummary(const Status& status) const;
  [[nodiscard]] std::uint64_t executed() const { return executed_; }
  [[nodiscard]] bool is_idle() const { return operations_.empty(); }
  [[nodiscard]] bool failed_after_write() const { return failed_after_write_; }

 private:
  [[nodiscard]] bool HasQueuedDeletes() const;
  /// Repeats each put whose exported lease does not exist, with a new lease of the same duration.
  Status RetryWithNewLeases(const std::vector<client::Operation>& operations,
                            const std::vector<BatchLineInfo>& infos,
                            std::vector<client::OperationResult>* results);
  /// Prints the entries that the transaction read, and counts the keys that it deleted.
  TxnOutcome PrintTransaction(const client::Operation& operation,
                              const client::OperationResult& result);
  void Print(const api::TxnOperation& operation, const api::TxnPart& part) const;

  client::Client* client_;
  Streams streams_;
  bool json_;
  bool progress_;
  ExportReader& export_;
  std::vector<client::Operation> operations_;
  std::vector<BatchLineInfo> infos_;  // Parallel to operations_.
  std::set<std::string> keys_;        // The keys that operations_ touch.
  std::size_t bytes_ = 0;
  std::uint64_t executed_ = 0;
  std::uint64_t deleted_ = 0;  // Counts keys, not lines.
  std::uint64_t not_found_ = 0;
  std::uint64_t condition_failed_ = 0;
  std::uint64_t lease_replaced_ = 0;  // Keys that got a new lease.
  std::uint64_t key_exists_ = 0;
  Status key_exists_error_;          // The error of the first line counted in key_exists_.
  bool failed_after_write_ = false;  // The failed line wrote, but its output is incomplete.
  Micros start_time_ = system::MonotonicNow();
  Micros last_progress_time_ = start_time_;
};

}  // namespace cairn::cli
