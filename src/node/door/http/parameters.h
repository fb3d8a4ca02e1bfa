#pragma once
// Reads what a request asks for beside its path. Nothing of it is passed over in silence: a write
// whose condition was not understood must not happen.

#include <cstdint>
#include <string>
#include <vector>

#include "api/transaction.h"
#include "base/common/status.h"
#include "net/http/message.h"

namespace cairn::door {

/// Usage, with the nearest known name, if a parameter is unknown or comes twice. `_`, by which scripts
/// get past caches, is always allowed.
[[nodiscard]] Status CheckParameters(const net::http::Request& request,
                                     const std::vector<std::string>& known);

/// A number among the parameters. Usage if it is none.
[[nodiscard]] Result<std::uint64_t> NumberIn(const net::http::Request& request, const char* name,
                                             std::uint64_t standard);

/// What must hold for a write of `key`, by `revision=N`, `If-None-Match: *` and `If-Match: *`. Usage for
/// any other condition, except those that RFC 9110 says to ignore.
[[nodiscard]] Result<std::vector<api::Compare>> ConditionsOf(const net::http::Request& request,
                                                             const std::string& key);

}  // namespace cairn::door
