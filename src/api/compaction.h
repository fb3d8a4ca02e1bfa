#pragma once
// Encodes compaction requests. A compaction ends reads below a revision at every node, so that no
// client depends on history that a node may drop. The chain keeps that history for audits (`cairn
// chain`, receipts), and reads and watches in progress continue (RangeCall::is_continuation).

#include <optional>
#include <string>
#include <string_view>

#include "base/common/coding.h"
#include "base/common/types.h"

namespace cairn::api {

/// Returns the value of a kCompact request: the first revision that stays readable, as u64.
[[nodiscard]] inline std::string EncodeCompaction(Revision revision) {
  return Writer().U64(revision).Take();
}
[[nodiscard]] inline std::optional<Revision> DecodeCompaction(std::string_view bytes) {
  Reader r(bytes);
  const Revision revision = r.U64();
  return r.AtEnd() ? std::optional(revision) : std::nullopt;
}

}  // namespace cairn::api
