#pragma once
// A recovery is a list of signers (base/common/signers.h) for which the keys before it can't vouch, because
// a majority of them is gone. A verifier takes it only if the user names its block.
//
// A renewal is a recovery that changes no key, and whose request has the key "renew". Later proofs leave
// out the lists before it, which bounds their size. The proof of the renewal's own block still has those
// lists, so a verifier who trusts the earlier keys can confirm it.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/signers.h"

namespace cairn::chain {

/// After this many lists since the last renewal, nodes warn and `cairn key recover` renews the keys.
inline constexpr std::size_t kKeyChangesToWarn = 500;
/// After this many, the leader renews them by itself. Older releases read proofs of up to 1,000 lists.
inline constexpr std::size_t kMaxKeyChanges = 990;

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

/// Returns the request that renews the chain's current list.
[[nodiscard]] Request MakeRenewalRequest(const SignerList& current);
[[nodiscard]] bool IsRenewal(const Request& request);

/// Like SignersAfter, for a list that the user has named. A recovery that names all members may follow
/// lists that `before` does not have: nobody could vouch for them, and nothing of them is left.
[[nodiscard]] Result<SignerList> SignersAfterRecovery(const SignerList& before, Slot slot,
                                                      std::string_view value);

}  // namespace cairn::chain
