#pragma once
// A client's session (R10), by which the cluster recognizes a retry.

#include <algorithm>
#include <optional>

#include "client/link/transport.h"
#include "common/types.h"

namespace cairn::client {

/// A session that was idle for this long is replaced by a new one. This is half the time for which
/// the cluster keeps a session (kSessionRest of common/limits.h). If a session was evicted, the
/// cluster can't tell whether a request is a retry, and must not apply it. A shorter time would
/// fill the cluster's table with unused sessions.
inline constexpr Micros kSessionIdle = 15'000'000;

struct Session {
  ClientId id = 0;
  Sequence next = 1;
  std::optional<Slot> base;  ///< Set by the first transmission; BaseFor may lower it later.
  Micros last_use = 0;

  /// The session was idle for too long: the cluster may have evicted it, or may do so soon.
  [[nodiscard]] bool IsOld(Micros now) const { return base && now - last_use > kSessionIdle; }

  /// The base for the next transmission; `decided` is the slot that the client knows now. A base
  /// that is too low is always safe: the cluster only treats the session as evicted sooner.
  Slot BaseFor(Slot decided) {
    base = std::min(base.value_or(decided), decided);
    return *base;
  }
};

/// With a random id.
[[nodiscard]] inline Session NewSession(const Environment& environment) {
  Session session;
  while (session.id == 0) {
    session.id = environment.random();
  }
  session.last_use = environment.now();
  return session;
}

}  // namespace cairn::client
