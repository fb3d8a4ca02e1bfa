#pragma once
// The base class of ForwardScan, ReverseScan and SortedScan, among which Scan (scan.h) chooses.

#include <utility>

#include "api/ops/op.h"
#include "api/ops/query.h"

namespace cairn::ops {

class Source : public Compound {
 public:
  Source(Query query, const Terms& terms) : Compound(terms), query_(std::move(query)) {}

  [[nodiscard]] const Summary& summary() const { return summary_; }

 protected:
  [[nodiscard]] Query& query() { return query_; }
  [[nodiscard]] const Shape& shape() const { return query_.shape; }
  [[nodiscard]] Summary& found() { return summary_; }
  [[nodiscard]] bool IsFull() const {
    return shape().count_only || (shape().limit != 0 && summary_.returned == shape().limit);
  }

  /// Records the revision of the first read. All later reads use that revision.
  void Pin(Revision revision, Slot slot) {
    if (summary_.revision == 0) {
      summary_.revision = query_.revision = revision;
      summary_.slot = slot;
      query_.goes_on = true;
    }
  }
  /// Records the first key that the limit cuts off; later calls have no effect.
  void LeaveOut(const std::string& key) {
    if (!std::exchange(summary_.more, true)) {
      summary_.next = key;
    }
  }
  /// Returns a query for [from, to). At the current revision, the node keeps a snapshot for more.
  [[nodiscard]] Query Within(std::string from, std::string to, const Shape& how) const {
    Query within = query_;
    within.from = std::move(from);
    within.to = std::move(to);
    within.shape = how;
    within.goes_on = query_.goes_on || query_.revision == 0;
    return within;
  }

 private:
  Query query_;
  Summary summary_;
};

}  // namespace cairn::ops
