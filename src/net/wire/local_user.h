#pragma once
// Checks which local user owns the other end of a TCP connection. Any user can reach a loopback
// port, so a cluster without keys serves only its own user and root. All functions are thread-safe.

#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::net {

/// Returns ok if the other end of the connection belongs to this process's user, to root, or to the
/// owner of one of the `paths`. Returns kUnavailable if that end is already closed, because Linux
/// then forgets its owner. Otherwise, even if the lookup fails, returns kDenied with advice. May
/// take milliseconds, so call it once per connection.
[[nodiscard]] Status CheckLocalUser(int fd, const std::vector<std::string>& paths = {});

/// Returns the socket at the other end of a local connection, in the form "socket:[INODE]" in which
/// /proc/PID/fd lists it. Returns "" if that end is closed or unknown.
[[nodiscard]] std::string PeerSocketName(int fd);

/// Returns kOther if CheckLocalUser can't recognize this process's user on this system.
[[nodiscard]] Status CheckUserLookup();

}  // namespace cairn::net
