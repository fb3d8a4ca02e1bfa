#pragma once
// Ranges of keys, read part by part.

#include <functional>

#include "api/call.h"
#include "core/kv/part_limits.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {

/// What is known of a state machine at the moment of a view of its table.
struct ReadPoint {
  Slot slot = 0;
  Revision revision = 0;
  Revision compacted = 0;
};

/// Reads the first part of the range, within the limits.
[[nodiscard]] api::RangePart ReadRange(const TableView& table, const ReadPoint& at,
                                       const api::RangeCall& range, const PartLimits& limits = {});
/// Steps over the deleted keys that ReadRange would have to pass in one go, within the limits. False if
/// there are more of them: call it again, in this turn or a later one.
[[nodiscard]] bool PrepareRange(const StateMachine& machine, const api::RangeCall& range,
                                const PartLimits& limits = {});
/// Reads the first part from the present state.
[[nodiscard]] api::RangePart ReadRange(const StateMachine& machine, const api::RangeCall& range,
                                       const PartLimits& limits = {});

/// Reads the first of RangeCall::keys, within the limits and until the time is up, but at least one. `read`
/// gets a call for each key, and its first error is returned.
[[nodiscard]] Result<api::RangePart> ReadKeys(
    const api::RangeCall& range, const PartLimits& limits,
    const std::function<Result<api::RangePart>(const api::RangeCall&)>& read,
    const std::function<bool()>& time_is_up);

/// Returns the answer to RangeCall::transaction. Its code is kUsage if the transaction is invalid or writes.
/// Sets `is_cut` if the answer leaves entries out.
[[nodiscard]] api::Answer ReadTransaction(StateMachine* machine, std::string_view encoded,
                                          bool* is_cut);

}  // namespace cairn::kv
