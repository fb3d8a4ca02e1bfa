#pragma once
// A range in ascending order of its keys. The node filters, limits and counts. The op does that itself
// only for the keys of a lease, or if a transaction's own changes overlay the range.

#include <optional>
#include <string>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/source.h"

namespace cairn::ops {

class Ascent final : public Source {
 public:
  /// `starts`, unless it is null, receives the key at which each part begins.
  Ascent(Query query, const Terms& terms, std::vector<std::string>* starts = nullptr);

  /// Later parts come without values.
  void DropValues() { query().shape.keys_only = true; }

 private:
  void Advance() override;
  void Ask();
  /// Returns where the rest begins; empty: there is none.
  [[nodiscard]] std::string TakePart();
  /// Whether an entry beyond the limit is still looked for.
  [[nodiscard]] bool LooksOn() const;

  std::vector<std::string>* starts_;
  bool sifts_;  // The node sends all entries, and the op filters, limits and counts them.
  std::optional<Call> call_;
};

}  // namespace cairn::ops
