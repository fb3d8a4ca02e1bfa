#pragma once
// Entries of the store as JSON.

#include "api/range.h"
#include "base/text/json.h"

namespace cairn::json {

/// Fields: key, if `with_value` value, slot revision created version lease.
[[nodiscard]] text::Json EntryJson(const api::Entry& entry, bool with_value);

}  // namespace cairn::json
