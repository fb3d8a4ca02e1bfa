#pragma once
// Detects whether a node was ever a member of a formed cluster. Such a node must not help to form
// one: otherwise a cluster whose nodes all lost their chains would silently restart empty. The
// identity records the membership (Identity::formed) once block 1 is known to be decided. In
// directories of older releases, and where the identity was lost, other files prove it.

#include <string>

#include "base/common/status.h"
#include "core/replica/effects.h"

namespace cairn::storage {

/// Returns true if the ledger must belong to a formed cluster: block 1 is decided, or a later block
/// exists, which a leader proposes only after block 1 is decided.
[[nodiscard]] bool ProvesMembership(const replica::LedgerHead& head);

/// Returns the absolute path of the guard, state/ or an entry of quarantine/ that proves the node's
/// membership, or an empty string if nothing does. Returns kOther if a file can't be read.
Result<std::string> FindProofOfMembership(const std::string& directory);

}  // namespace cairn::storage
