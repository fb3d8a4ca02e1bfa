#pragma once
// Stores the secret key with which one incarnation of a data directory signs what it has decided.
// The file is `key`, next to the identity, with mode 0600:
//
//   u8 version=1 | u64 incarnation | 32 seed (Ed25519, RFC 8032) | 8 checksum (ledger/schema.h)
//
// No other node has the key, so `key.copy` holds the same bytes, and either file repairs the other.
// The files name their incarnation, so an earlier incarnation's key is never reused. If both lack
// the key, a new one is generated: its signatures can't contradict those of the old key.

#include <functional>
#include <string>

#include "base/common/status.h"
#include "core/chain/ed25519.h"
#include "storage/directory/data_directory.h"

namespace cairn::storage {

/// Returns the seed of the current incarnation, and durably creates it if there is none. Moves a
/// damaged file to quarantine/ and reports that to `log`. Returns kOther after an I/O error.
Result<chain::SignerSeed> LoadOrCreateSigningSeed(
    const DataDirectory& directory, const std::function<void(const std::string&)>& log = {});

/// Durably deletes both files. A later start generates a new key, which is in no list of signers.
[[nodiscard]] Status DeleteSigningSeed(const DataDirectory& directory);

/// Returns kIntegrity if either file is damaged. Changes nothing.
[[nodiscard]] Status CheckSigningSeed(const DataDirectory& directory);

}  // namespace cairn::storage
