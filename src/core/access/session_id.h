#pragma once
// Maps the ID that a client chooses to its session in the cluster.

#include "base/common/block.h"

namespace cairn::access {

/// Returns the session ID that the cluster uses for `client`: a hash of author and client ID, or
/// `client` itself if there is no author. Locking out another author by taking its session ID first
/// thus needs 2^64 tries. An existing session belongs to its author anyway (core/kv/sessions.h).
[[nodiscard]] ClientId SessionOf(const Author& author, ClientId client);

}  // namespace cairn::access
