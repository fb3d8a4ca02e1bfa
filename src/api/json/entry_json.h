#pragma once
// Formats entries of the store as JSON.

#include "api/range.h"
#include "base/text/json.h"

namespace cairn::json {

/// Returns the fields key, value (only if `with_value`), slot, revision, created, version, lease.
[[nodiscard]] text::Json EntryJson(const api::Entry& entry, bool with_value);

}  // namespace cairn::json
