#pragma once
// Scans a range sorted by a field other than the key. A pass reads the whole range and keeps the
// next entries in sort order, as many as the limit and the buffer allow (ScanQuery). Values that are
// not the sort field and don't fit are skipped, and fetched afterwards in sorted order.

#include <optional>
#include <set>
#include <string>

#include "api/ops/call.h"
#include "api/ops/forward_scan.h"
#include "api/ops/scan_strategy.h"

namespace cairn::ops {

class SortedScan final : public ScanStrategy {
 public:
  SortedScan(ScanQuery query, const Timeouts& timeouts);
  ~SortedScan() override { ClearBuffer(); }

  [[nodiscard]] bool Rewind() override;
  void AllowBlankValues() override { allows_blank_values_ = true; }

 private:
  enum class Phase : std::uint8_t { kNew, kScanning, kEmitting, kLoading };
  struct Order {
    bool operator()(const api::Entry& a, const api::Entry& b) const {
      return Precedes(*shape, a, b);
    }
    const ScanShape* shape;
  };
  using Buffer = std::set<api::Entry, Order>;

  void Advance() override;
  void BufferEntry(api::Entry entry);
  void SkipValues();
  /// Borrows or returns spare bytes to match the buffer. Returns false if there are too few.
  bool FitBuffer();
  void ClearBuffer();
  void EndPass();
  void EmitPart();
  /// Requests the values of the next entries in `buffer_`.
  void LoadValues();
  void OnValues();

  Phase phase_ = Phase::kNew;
  bool reads_keys_only_;  // This pass reads neither values nor their sizes.
  bool skips_values_;     // The buffer has no values.
  bool allows_blank_values_ = false;
  std::optional<ForwardScan> forward_;
  std::optional<Call> values_call_;
  Buffer buffer_{Order{&shape()}};
  std::size_t buffered_bytes_ = 0;
  std::size_t borrowed_bytes_ = 0;  // From ScanQuery::spare_buffer_bytes.
  Buffer::const_iterator next_;
  std::optional<api::Entry> resume_after_;   // The last entry of the earlier passes.
  std::optional<api::Entry> first_omitted_;  // The first entry that did not fit in this pass.
};

}  // namespace cairn::ops
