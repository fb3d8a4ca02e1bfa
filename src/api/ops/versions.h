#pragma once
// The versions of one key, newest first, part by part.

#include <optional>
#include <string>

#include "api/ops/call.h"
#include "api/ops/op.h"

namespace cairn::ops {

class Versions final : public Compound {
 public:
  /// `limit` 0: all that are not compacted. A key without versions ends with ok, and count() is 0.
  Versions(std::string key, std::uint64_t limit, const Terms& terms = {})
      : Compound(terms), key_(std::move(key)), limit_(limit) {}

  [[nodiscard]] std::uint64_t count() const { return count_; }
  /// Of the last part: where it was read, and the first revision that can be read (0: all can).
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
