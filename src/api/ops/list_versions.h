#pragma once
// Lists the versions of one key, newest first, part by part.

#include <optional>
#include <string>

#include "api/ops/call.h"
#include "api/ops/op.h"

namespace cairn::ops {

class ListVersions final : public CompositeOp {
 public:
  /// A `limit` of 0 lists all uncompacted versions. A key without versions succeeds with count() 0.
  ListVersions(std::string key, std::uint64_t limit, const Timeouts& timeouts = {})
      : CompositeOp(timeouts), key_(std::move(key)), limit_(limit) {}

  [[nodiscard]] std::uint64_t count() const { return count_; }
  /// These return the last part's slot, and the first readable revision (0: nothing is compacted).
  [[nodiscard]] Slot slot() const { return slot_; }
  [[nodiscard]] Revision compacted() const { return compacted_; }

 private:
  void Advance() override;

  std::string key_;
  std::uint64_t limit_;
  std::uint64_t count_ = 0;
  Slot slot_ = 0;
  Revision compacted_ = 0;
  std::optional<Call> call_;
};

}  // namespace cairn::ops
