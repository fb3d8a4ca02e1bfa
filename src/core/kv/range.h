#pragma once
// Reads key ranges from the state, one bounded part (page) at a time. For the past, see history.h.

#include <cstddef>
#include <functional>

#include "api/call.h"
#include "base/common/limits.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {

/// Limits on the size and cost of one part (page) of a range, of a key's versions or of changes, so
/// that a read leaves time for the rest of the turn. A part makes progress however small the limits
/// are. Nodes use the defaults; the simulator uses small limits, so that a few keys reach them.
struct PartLimits {
  /// Clients reject a part with more entries than the default.
  std::size_t entries = kMaxRangeEntries;
  /// Bytes of keys and values. The last entry may exceed the limit.
  std::size_t bytes = kMaxRangeBytes;
  /// Tombstones that a scan of the state may step over.
  std::size_t tombstones = 16'384;
  /// Blocks read from the ledger, and their total size.
  std::size_t blocks = 64;
  std::size_t block_bytes = 512 * 1024;
  /// Versions examined in the index.
  std::size_t versions = 4096;
  /// Items that may each need a table lookup: changes that are not indexed yet, changes with
  /// previous values, and the keys of a lease.
  std::size_t lookups = 512;
  /// Bytes of the newest blocks that stay cached between calls, for watches.
  std::size_t cache_bytes = std::size_t{4} << 20;
};

/// The position of the state machine when a view of its table was taken.
struct ViewPosition {
  Slot slot = 0;
  Revision revision = 0;
  Revision compacted = 0;
};

/// Reads the first part of the range from a view of the table, within the limits.
[[nodiscard]] api::RangePart ReadRange(const TableView& table, const ViewPosition& at,
                                       const api::RangeCall& range, const PartLimits& limits = {});
/// Skips, within the limits, the tombstones that ReadRange would have to step over in a single
/// call. Returns false if more remain; call it again, in this turn or a later one.
[[nodiscard]] bool PrepareRange(const StateMachine& machine, const api::RangeCall& range,
                                const PartLimits& limits = {});
/// Reads the first part of the range from the current state, within the limits.
[[nodiscard]] api::RangePart ReadRange(const StateMachine& machine, const api::RangeCall& range,
                                       const PartLimits& limits = {});

/// Reads RangeCall::keys in order until a limit is reached or the time is up, but at least one key.
/// Calls `read` for each key and returns its first error, or kUsage for a key outside the range.
[[nodiscard]] Result<api::RangePart> ReadKeys(
    const api::RangeCall& range, const PartLimits& limits,
    const std::function<Result<api::RangePart>(const api::RangeCall&)>& read,
    const std::function<bool()>& time_is_up);

/// Runs RangeCall::transaction. The answer's code is kUsage if the transaction is invalid or
/// writes. Sets `is_truncated` if the answer omits entries.
[[nodiscard]] api::Answer ReadTransaction(StateMachine* machine, std::string_view encoded,
                                          bool* is_truncated,
                                          std::size_t max_result_bytes = kMaxTxnResultBytes);

}  // namespace cairn::kv
