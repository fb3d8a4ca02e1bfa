#pragma once
// Parses lease ids. cairn writes an id as 16 hexadecimal digits. etcd's clients may omit leading
// zeros, and write ids of 2^63 and above as negative numbers.

#include <optional>
#include <string>

#include "api/lease.h"

namespace cairn::json {

/// Returns nullopt if `text` is not a valid, nonzero lease id.
[[nodiscard]] std::optional<api::LeaseId> ParseLeaseId(const std::string& text);

}  // namespace cairn::json
