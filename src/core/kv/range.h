#pragma once
// Reads key ranges from the state, one bounded part (page) at a time. For the past, see history.h.

#include <functional>

#include "api/call.h"
#include "core/kv/part_limits.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {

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
                                          bool* is_truncated);

}  // namespace cairn::kv
