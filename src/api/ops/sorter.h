#pragma once
// A range in the order of another field than the key. A pass over the range keeps the first entries of that
// order that are not yet put out, as many as the limit and Query::memory allow. Values that neither decide
// the order nor fit are left out of the pass, and read afterwards in the sorted order.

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
  /// Asks for the next entries of `kept_` with their values.
  void LoadValues();
  void TakeValues();
  [[nodiscard]] auto Order() const {
    return [this](const api::Entry& a, const api::Entry& b) { return Precedes(shape(), a, b); };
  }

  Phase phase_ = Phase::kNew;
  bool heads_only_;  // the passes read no values
  std::optional<Ascent> read_;
  std::optional<Call> load_;
  std::vector<api::Entry> kept_;  // in a pass: a heap with the last one on top; after it: sorted
  std::size_t bytes_ = 0;
  std::size_t next_ = 0;                // in kept_
  std::optional<api::Entry> done_;      // the last entry of the earlier passes
  std::optional<api::Entry> left_out_;  // the first entry for which this pass had no room
};

}  // namespace cairn::ops
