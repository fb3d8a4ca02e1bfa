#pragma once
// Narrows the keys of a lease to those that a client with prefixes may read.

#include <optional>
#include <string>

#include "core/engine/clients.h"

namespace cairn::engine {

/// The piece of a range that a caller may see first. Only the range of a lease reaches beyond its prefixes.
class VisibleRange {
 public:
  /// Requires: the call is a RangeCall, and outlives this object.
  explicit VisibleRange(const InboundCall& call);

  [[nodiscard]] const api::RangeCall& range() const { return piece_ ? *piece_ : whole_; }
  /// Makes the part that ends this piece point to the next one.
  [[nodiscard]] api::RangePart Continued(api::RangePart part) const;

 private:
  const api::RangeCall& whole_;
  std::optional<api::RangeCall> piece_;
  std::string rest_;  // where the next piece begins; empty: there is none
};

}  // namespace cairn::engine
