#pragma once
// The base class of ForwardScan, ReverseScan and SortedScan, among which Scan (scan.h) chooses.

#include <utility>

#include "api/ops/op.h"
#include "api/ops/scan_query.h"

namespace cairn::ops {

class ScanStrategy : public CompositeOp {
 public:
  ScanStrategy(ScanQuery query, const Timeouts& timeouts)
      : CompositeOp(timeouts), query_(std::move(query)) {}

  [[nodiscard]] const ScanSummary& summary() const { return summary_; }
  /// Starts the output over without reading the range again. Returns false if it can't.
  [[nodiscard]] virtual bool Rewind() { return false; }
  /// See Scan::AllowBlankValues. It holds until Rewind.
  virtual void AllowBlankValues() {}

 protected:
  [[nodiscard]] ScanQuery& query() { return query_; }
  [[nodiscard]] const ScanShape& shape() const { return query_.shape; }
  [[nodiscard]] ScanSummary& mutable_summary() { return summary_; }
  [[nodiscard]] bool IsAtLimit() const {
    return shape().count_only || (shape().limit != 0 && summary_.returned == shape().limit);
  }

  /// Records the revision of the first read. All later reads use that revision.
  void PinRevision(Revision revision, Slot slot) {
    if (summary_.revision == 0) {
      summary_.revision = query_.revision = revision;
      summary_.slot = slot;
      query_.is_continuation = true;
    }
  }
  /// Records the first key that the limit cuts off; later calls have no effect.
  void RecordOmitted(const std::string& key) {
    if (!std::exchange(summary_.more, true)) {
      summary_.next = key;
    }
  }
  /// Returns a query for [from, to). A read of the current revision pins a snapshot at the node.
  [[nodiscard]] ScanQuery Subquery(std::string from, std::string to,
                                   const ScanShape& read_shape) const {
    ScanQuery subquery = query_;
    subquery.from = std::move(from);
    subquery.to = std::move(to);
    subquery.shape = read_shape;
    subquery.is_continuation = query_.is_continuation || query_.revision == 0;
    return subquery;
  }

 private:
  ScanQuery query_;
  ScanSummary summary_;
};

}  // namespace cairn::ops
