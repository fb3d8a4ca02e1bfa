#pragma once
// Compaction: reads of the store as it was before a revision are over, at every node and for every
// client. So nobody depends on a past that a node may drop one day. The chain still has it, for audits
// (`cairn chain`, receipts), and a read or watch that had begun before goes on (RangeCall::goes_on).

#include <optional>
#include <string>
#include <string_view>

#include "base/common/coding.h"
#include "base/common/types.h"

namespace cairn::api {

/// The value of a kCompact request: u64, the first revision that can still be read.
[[nodiscard]] inline std::string EncodeCompaction(Revision revision) {
  return Writer().U64(revision).Take();
}
[[nodiscard]] inline std::optional<Revision> DecodeCompaction(std::string_view bytes) {
  Reader r(bytes);
  const Revision revision = r.U64();
  return r.AtEnd() ? std::optional(revision) : std::nullopt;
}

}  // namespace cairn::api
