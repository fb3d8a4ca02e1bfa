#pragma once
// Scans a range sorted by a field other than the key. Each pass reads the whole range and keeps the
// next entries in sort order, as many as the limit and ScanQuery::max_buffer_bytes allow. Values
// that are not the sort field and don't fit are skipped, and fetched afterwards in sorted order.

#include <optional>
#include <vector>

#include "api/ops/ascent.h"
#include "api/ops/call.h"
#include "api/ops/source.h"

namespace cairn::ops {

class Sorter final : public Source {
 public:
  Sorter(Query query, const Terms& terms);

 private:
  enum class Phase : std::uint8_t { kNew, kPassing, kHandingOut, kLoading };

  void Advance() override;
  void Keep(api::Entry entry);
  void EndPass();
  void HandOut();
  /// Requests the values of the next entries in `buffer_`.
  void LoadValues();
  void TakeValues();
  [[nodiscard]] auto Order() const {
    return [this](const api::Entry& a, const api::Entry& b) { return Precedes(shape(), a, b); };
  }

  Phase phase_ = Phase::kNew;
  bool heads_only_;  // Passes read no values.
  std::optional<Ascent> read_;
  std::optional<Call> load_;
  std::vector<api::Entry> kept_;  // A max-heap during a pass, and sorted after it.
  std::size_t bytes_ = 0;
  std::size_t next_ = 0;                // Index into buffer_.
  std::optional<api::Entry> done_;      // The last entry of the earlier passes.
  std::optional<api::Entry> left_out_;  // The first entry that did not fit in this pass.
};

}  // namespace cairn::ops
