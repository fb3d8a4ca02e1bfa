#pragma once
// A recovery is a list of signers (common/signers.h) for which the keys before it can't vouch, because
// a majority of them is gone. A verifier takes it only if the user names its block.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/signers.h"

namespace cairn::chain {

/// The slot and the hash of its block.
using Recovery = std::pair<Slot, Hash>;
/// SLOT:HASH, as --accept-recovery takes it.
[[nodiscard]] std::string FormatRecovery(const Recovery& recovery);
[[nodiscard]] std::optional<Recovery> ParseRecovery(std::string_view word);

/// Whether a list that names so many of the members leaves no majority of them as it was.
[[nodiscard]] bool IsRecovery(std::size_t named, std::size_t members);
/// Whether the kIdentify request with this value is a recovery. `before`: the list that it follows. Once
/// the signers have been other nodes, only its flag says so.
[[nodiscard]] bool IsRecovery(const SignerList& before, std::string_view value);

/// Like SignersAfter, for a list that the user has named. A recovery that names all members may follow
/// lists that `before` does not have: nobody could vouch for them, and nothing of them is left.
[[nodiscard]] Result<SignerList> SignersAfterRecovery(const SignerList& before, Slot slot,
                                                      std::string_view value);

}  // namespace cairn::chain
