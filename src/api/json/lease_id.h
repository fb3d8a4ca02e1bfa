#pragma once
// Leases are named by 16 hexadecimal digits, as text::ClientText writes them. Clients of etcd may
// leave out leading zeros, and write ids from 2^63 on as negative numbers.

#include <optional>
#include <string>

#include "api/lease.h"

namespace cairn::json {

/// Nothing if the text names no lease.
[[nodiscard]] std::optional<api::LeaseId> ParseLease(const std::string& text);

}  // namespace cairn::json
