#pragma once
// Handles signer lists (base/common/signers.h) that verifiers must accept explicitly. A recovery is
// a list that the previous keys can't confirm, because a majority of them is lost. A verifier
// accepts it only if the user names its block.
//
// A renewal is a recovery that changes no key and whose request has the key "renew". Later proofs
// omit the lists before it, which bounds their size. The proof of the renewal's own block still has
// those lists, so a verifier that trusts the earlier keys can confirm it.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/signers.h"

namespace cairn::chain {

/// After this many lists since the last renewal, nodes warn and `cairn key recover` renews.
inline constexpr std::size_t kKeyChangesWarnThreshold = 500;
/// After this many lists, the leader renews automatically. Older releases read at most 1,000.
inline constexpr std::size_t kMaxKeyChanges = 990;

/// The slot and the hash of a recovery's block.
using RecoveryId = std::pair<Slot, Hash>;
/// Returns "SLOT:HASH", the argument of --accept-recovery.
[[nodiscard]] std::string FormatRecovery(const RecoveryId& recovery);
[[nodiscard]] std::optional<RecoveryId> ParseRecovery(std::string_view text);

/// Returns true if replacing `named` of `members` keys leaves less than a majority unchanged.
[[nodiscard]] bool IsRecovery(std::size_t named, std::size_t members);
/// Returns true if the kIdentify request with `value` is a recovery when it follows `before`. Once
/// the set of signing nodes has changed (SignerList::regrouped), only the request's flag decides.
[[nodiscard]] bool IsRecovery(const SignerList& before, std::string_view value);

/// Returns the request that renews the chain's current list.
[[nodiscard]] Request MakeRenewalRequest(const SignerList& current);
[[nodiscard]] bool IsRenewal(const Request& request);

/// Like SignersAfter, for a list that the user has accepted. A recovery that names all members may
/// follow lists that `before` lacks: nobody could confirm them, and it replaces them entirely.
[[nodiscard]] Result<SignerList> SignersAfterRecovery(const SignerList& before, Slot slot,
                                                      std::string_view value);

}  // namespace cairn::chain
