#pragma once
// Scans a range in ascending key order. The node applies the filter and the limit and counts keys,
// except when the query selects a lease or has an overlay: then the op does so itself.

#include <optional>
#include <string>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/scan_strategy.h"

namespace cairn::ops {

class ForwardScan final : public ScanStrategy {
 public:
  /// If `starts` is not null, the start key of each part is appended to it.
  ForwardScan(ScanQuery query, const Timeouts& timeouts,
              std::vector<std::string>* starts = nullptr);

  /// Lets all further parts omit values (api::RangeCall::may_omit_values).
  void AllowOmittedValues() { may_omit_values_ = query().overlay == nullptr; }

 private:
  void Advance() override;
  void RequestPart();
  /// Processes the reply. Returns the start key of the next part; empty at the end of the range.
  [[nodiscard]] std::string OnPart();
  /// Returns true while the first entry beyond the limit is still needed.
  [[nodiscard]] bool NeedsLookahead() const;

  std::vector<std::string>* starts_;
  bool filters_locally_;  // The node sends all entries; the op filters, limits and counts.
  bool may_omit_values_ = false;
  std::optional<Call> call_;
};

}  // namespace cairn::ops
