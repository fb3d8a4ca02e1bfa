#pragma once
// Runs a transaction and outputs its complete result. A node's result is limited in size and omits
// gets at past revisions, so the op reads the rest after the commit, as each operation saw it.
//
// The outputs follow the executed operations in order; a nested transaction precedes its own
// operations. Each operation has at least one output. The op succeeds whether or not the
// comparisons held. After the commit it retries for Timeouts::past_read_timeout, and never ends
// with kUnavailable.
//
// Nodes evict old results (core/kv/recent_results.h). The op then rebuilds the result from past
// revisions, but ends with kUnknownOutcome after a nested transaction, or deletes without a put.

#include <memory>
#include <optional>
#include <vector>

#include "api/ops/op.h"
#include "api/ops/scan.h"
#include "api/ops/scan_query.h"
#include "api/ops/write.h"
#include "api/transaction.h"

namespace cairn::ops {

/// Describes one output, whose entries are those that a get found, or a put or delete replaced.
struct OutputInfo {
  std::size_t index = 0;  ///< Index among the executed operations, as in TxnResult::parts.
  const api::TxnOperation* operation = nullptr;  ///< Valid as long as the op exists.
  std::size_t depth = 0;                         ///< Number of nested transactions around it.
  /// The store's revision after the operation. It advances at the transaction's first change.
  Revision revision = 0;
  bool last = false;  ///< This is the operation's last output, and `count` and `more` are set.
  /// Get: the keys in the range with ScanShape::wants_count, else the entries returned. Delete: the
  /// keys deleted. Nested transaction: 1 if its comparisons held.
  std::uint64_t count = 0;
  bool more = false;  ///< A get's limit cut off entries.
};

class Transact final : public CompositeOp {
 public:
  /// `shapes` is empty, or has one shape for each TxnGet (`then` before `otherwise`, depth first),
  /// which overrides the get's limit, keys_only and count_only. If the transaction exceeds a limit,
  /// the op sends nothing and fails with kUsage.
  Transact(Session* session, api::Transaction transaction, std::vector<ScanShape> shapes = {},
           const Timeouts& timeouts = {});

  /// Runs the transaction as a read, which needs no block and no write permission. For `stale`, see
  /// api::RangeCall. Requires: api::IsReadOnly holds, and the op has not started.
  void RunAsRead(bool stale) { stale_read_ = stale; }
  /// Sets api::RangeCall::allows_large_result for RunAsRead.
  void AllowLargeResult() { allows_large_result_ = true; }
  /// Keeps the node's result small by reading the values of the gets after the commit. Requires:
  /// the op has not started, and has a shape for each get.
  void DeferValues() { defers_values_ = true; }

  /// Describes the current output.
  [[nodiscard]] const OutputInfo& output_info() const { return output_info_; }
  /// Always false with RunAsRead. Like succeeded() and answer(), final before the first output.
  [[nodiscard]] bool applied() const override { return applied_ && !stale_read_.has_value(); }
  [[nodiscard]] bool succeeded() const { return answer_.code == Code::kOk; }
  /// Returns the node's answer, with revision and slot but no value. Also set after a refusal.
  [[nodiscard]] const api::Answer& answer() const { return answer_; }

  /// Outputs the same result again, without a write. Requires: the transaction has run.
  void Restart();

 private:
  struct ExecutedOperation {
    const api::TxnOperation* operation = nullptr;
    std::size_t depth = 0;
    api::TxnPart part = {};
    bool changes_store = false;
  };

  void Advance() override;
  [[nodiscard]] bool HandlesFailure(const Status& failure) const override;
  void Send();
  void OnAnswer();
  [[nodiscard]] bool CollectExecuted(const std::vector<api::TxnOperation>& branch,
                                     std::size_t depth, std::vector<api::TxnPart>* parts);
  void BeginOperation(const ExecutedOperation& executed);
  void OnScanOutput(ExecutedOperation& executed);
  void EmitOutput(std::vector<api::Entry> entries, bool last);
  [[nodiscard]] ScanShape ShapeOf(const api::TxnGet& get) const;
  [[nodiscard]] ScanQuery QueryOf(const ExecutedOperation& executed) const;

  Session* session_;
  api::Transaction transaction_;
  std::vector<ScanShape> shapes_;
  std::vector<api::TxnGet*> gets_;  // Parallel to shapes_.
  std::optional<Write> write_;
  std::optional<bool> stale_read_;  // Set by RunAsRead.
  std::optional<Call> read_;
  api::Answer answer_;
  bool defers_values_ = false;
  bool allows_large_result_ = false;
  bool applied_ = false;
  bool result_evicted_ = false;  // The node no longer had the result.
  bool result_lost_ = false;     // The result can't be rebuilt from past revisions.
  std::vector<ExecutedOperation> executed_;
  std::size_t next_ = 0;  // Index into executed_.
  std::unique_ptr<Scan> scan_;
  OutputInfo output_info_;
};

}  // namespace cairn::ops
