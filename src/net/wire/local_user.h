#pragma once
// Checks which local user owns the other end of a TCP connection. Any user can reach a loopback
// port, so a cluster without keys serves only its own user and root. All functions are thread-safe.

#include "base/common/status.h"

namespace cairn::net {

/// Returns ok if this process's user or root owns the other end of the connection. Returns
/// kUnavailable if that end is already closed, because Linux then forgets its owner. Otherwise,
/// even if the lookup fails, returns kDenied with advice. Makes several system calls, so call it
/// once per connection.
[[nodiscard]] Status CheckLocalUser(int fd);

/// Returns kOther if CheckLocalUser can't recognize this process's user on this system.
[[nodiscard]] Status CheckUserLookup();

}  // namespace cairn::net
