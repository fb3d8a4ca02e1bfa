#pragma once
// Scans a range sorted by a field other than the key. Each pass reads the whole range and keeps the
// next entries in sort order, as many as the limit and ScanQuery::max_buffer_bytes allow. Values
// that are not the sort field and don't fit are skipped, and fetched afterwards in sorted order.

#include <optional>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/forward_scan.h"
#include "api/ops/scan_strategy.h"

namespace cairn::ops {

class SortedScan final : public ScanStrategy {
 public:
  SortedScan(ScanQuery query, const Timeouts& timeouts);

 private:
  enum class Phase : std::uint8_t { kNew, kScanning, kEmitting, kLoading };

  void Advance() override;
  void BufferEntry(api::Entry entry);
  void EndPass();
  void EmitPart();
  /// Requests the values of the next entries in `buffer_`.
  void LoadValues();
  void OnValues();
  [[nodiscard]] auto Comparator() const {
    return [this](const api::Entry& a, const api::Entry& b) { return Precedes(shape(), a, b); };
  }

  Phase phase_ = Phase::kNew;
  bool skips_values_;  // Passes read no values.
  std::optional<ForwardScan> forward_;
  std::optional<Call> values_call_;
  std::vector<api::Entry> buffer_;  // A max-heap during a pass, and sorted after it.
  std::size_t buffered_bytes_ = 0;
  std::size_t next_ = 0;                     // Index into buffer_.
  std::optional<api::Entry> resume_after_;   // The last entry of the earlier passes.
  std::optional<api::Entry> first_omitted_;  // The first entry that did not fit in this pass.
};

}  // namespace cairn::ops
