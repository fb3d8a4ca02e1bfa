#pragma once
// A node that was once a member of a formed cluster never takes part in forming one. Otherwise a
// cluster whose nodes have all lost their chains would begin again, empty, and nobody would notice.
// The identity records the membership (Identity::formed) as soon as block 1 is known to be decided.
// In directories of older programs, and where the identity was lost, other files prove it.

#include <string>

#include "base/common/status.h"
#include "core/replica/effects.h"

namespace cairn::storage {

/// Whether only a ledger of a formed cluster can have such a head: block 1 is decided, or there is
/// a block above it, which no leader proposes before that.
[[nodiscard]] bool ShowsMembership(const replica::LedgerHead& head);

/// The absolute path of the file in the directory (guard, state/ or quarantine/) that proves that
/// its node was a member of a formed cluster; empty if there is none. Other if a file can't be
/// read.
Result<std::string> FindProofOfMembership(const std::string& directory);

}  // namespace cairn::storage
