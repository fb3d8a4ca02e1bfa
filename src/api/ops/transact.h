#pragma once
// A transaction with its whole answer. The result that a node returns has a limit, and holds nothing of the
// past. What it leaves out is read after the commit, as the operation saw it.
//
// The output follows the operations that ran, in order; a transaction within comes before its own operations.
// Each has one output or more, and the last of them has Piece::last. The op ends with ok whether or not the
// comparisons held. After the commit it tries for Terms::past_patience, and never ends with kUnavailable.
//
// A node forgets old results (core/kv/recent_results.h). The op then reads the whole answer from the past. That is
// impossible if a transaction within ran, or a delete without any put: the op ends with kUnknownOutcome.

#include <memory>
#include <optional>
#include <vector>

#include "api/ops/op.h"
#include "api/ops/query.h"
#include "api/ops/scan.h"
#include "api/ops/write.h"
#include "api/transaction.h"

namespace cairn::ops {

/// What an output belongs to. Its entries are those that a get found, or a put or delete replaced.
struct Piece {
  std::size_t index = 0;  ///< Among the operations that ran, as in TxnResult::parts.
  const api::TxnOperation* operation = nullptr;  ///< Valid as long as the op.
  std::size_t depth = 0;                         ///< Number of transactions within that enclose it.
  /// The store's revision after the operation: the transaction has its own from its first change on.
  Revision revision = 0;
  bool last = false;  ///< The operation has no further output, and the two fields below are set.
  /// Of a get: keys in its range with Shape::counts, else entries. Of a delete: keys deleted. Of a
  /// transaction: 1 if its comparisons held.
  std::uint64_t count = 0;
  bool more = false;  ///< The limit of a get has left entries out.
};

class Transact final : public Compound {
 public:
  /// `shapes` is empty, or has one for each TxnGet, in the order of writing (`then` before `otherwise`, depth
  /// first). A shape replaces the get's limit, keys_only and count_only. The op fails with kUsage, and sends
  /// nothing, if the transaction breaks a limit.
  Transact(Session* session, api::Transaction transaction, std::vector<Shape> shapes = {},
           const Terms& terms = {});

  /// Runs the transaction as a read, which takes no block and needs no right to write. `stale`: as in
  /// api::RangeCall. Requires: api::IsReadOnly, and the op has not begun.
  void RunAsRead(bool stale) { stale_read_ = stale; }
  /// Leaves the values of the gets out of the node's result, which is then small, and reads them after the
  /// commit. Requires: the op has not begun, and has a shape for each get.
  void DeferValues() { defers_values_ = true; }

  /// With an output.
  [[nodiscard]] const Piece& piece() const { return piece_; }
  /// The transaction was decided and has run. This is known before the first output, as are the two below.
  [[nodiscard]] bool applied() const override { return applied_ && !stale_read_.has_value(); }
  [[nodiscard]] bool succeeded() const { return answer_.code == Code::kOk; }
  /// The node's answer, with revision and slot, and without its value. Also set if the node refused it.
  [[nodiscard]] const api::Answer& answer() const { return answer_; }

  /// Puts the same answer out again, and sends no write. Requires: the transaction has run.
  void Restart();

 private:
  /// An operation that ran.
  struct Ran {
    const api::TxnOperation* operation = nullptr;
    std::size_t depth = 0;
    api::TxnPart part = {};
    bool changes = false;
  };

  void Advance() override;
  [[nodiscard]] bool Survives(const Status& failure) const override;
  void Send();
  void TakeAnswer();
  [[nodiscard]] bool List(const std::vector<api::TxnOperation>& branch, std::size_t depth,
                          std::vector<api::TxnPart>* parts);
  void Begin(const Ran& ran);
  void TakeRead(Ran& ran);
  void Put(std::vector<api::Entry> entries, bool last);
  [[nodiscard]] Shape ShapeOf(const api::TxnGet& get) const;
  [[nodiscard]] Query QueryOf(const Ran& ran) const;

  Session* session_;
  api::Transaction transaction_;
  std::vector<Shape> shapes_;
  std::vector<api::TxnGet*> gets_;  // as shapes_
  std::optional<Write> write_;
  std::optional<bool> stale_read_;  // set by RunAsRead
  std::optional<Call> read_;
  api::Answer answer_;
  bool defers_values_ = false;
  bool applied_ = false;
  bool forgotten_ = false;  // the node no longer had the result
  bool is_lost_ = false;    // and the past does not tell it
  std::vector<Ran> ran_;
  std::size_t next_ = 0;  // in ran_
  std::unique_ptr<Scan> scan_;
  Piece piece_;
};

}  // namespace cairn::ops
