#pragma once
// One way to read the entries of a query: in the order of the keys, against it, or sorted. Scan chooses.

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

  /// Takes the revision of the first read. All later ones are made at it.
  void Pin(Revision revision, Slot slot) {
    if (summary_.revision == 0) {
      summary_.revision = query_.revision = revision;
      summary_.slot = slot;
      query_.goes_on = true;
    }
  }
  /// Notes the first entry that the limit leaves out.
  void LeaveOut(const std::string& key) {
    if (!std::exchange(summary_.more, true)) {
      summary_.next = key;
    }
  }
  /// A query for keys of this one, in their order. In the present, the node keeps its state for more.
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
