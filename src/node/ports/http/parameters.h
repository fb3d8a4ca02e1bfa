#pragma once
// Parses the query parameters and conditional headers of an HTTP request. Unknown ones are errors,
// because a write whose condition was not understood must not happen.

#include <cstdint>
#include <string>
#include <vector>

#include "api/transaction.h"
#include "base/common/status.h"
#include "net/http/message.h"

namespace cairn::ports {

/// Returns kUsage if a parameter is repeated or unknown, and suggests the nearest known name.
/// Always allows `_`, which scripts use to bypass caches.
[[nodiscard]] Status CheckParameters(const net::http::Request& request,
                                     const std::vector<std::string>& known);

/// Returns `default_value` if the parameter is absent, and kUsage if it is not an unsigned number.
[[nodiscard]] Result<std::uint64_t> ParseNumberParameter(const net::http::Request& request,
                                                         const char* name,
                                                         std::uint64_t default_value);

/// Returns the conditions for a write of `key`, from `revision=N`, `If-None-Match: *` and
/// `If-Match: *`. Returns kUsage for any other condition, unless RFC 9110 says to ignore it.
[[nodiscard]] Result<std::vector<api::Compare>> ParseConditions(const net::http::Request& request,
                                                                const std::string& key);

}  // namespace cairn::ports
