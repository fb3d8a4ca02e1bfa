#pragma once
// The secret key with which one incarnation of a data directory signs what it has decided: the file
// `key` beside the identity, mode 0600.
//
//   u8 version=1 | u64 incarnation | 32 seed (Ed25519, RFC 8032) | 8 checksum (as in ledger/schema.h)
//
// No other node has it, so it is stored twice: `key.copy` has the same bytes, and either file repairs
// the other. It names its incarnation, so the key of an earlier life is never used again. If neither
// file has the key, a new one is made: whoever signs with a new key can't contradict what the old one
// has signed.

#include <functional>
#include <string>

#include "base/common/status.h"
#include "core/chain/ed25519.h"
#include "storage/directory/data_directory.h"

namespace cairn::storage {

/// The seed of the directory's present incarnation. Makes it, durably, if there is none. A damaged file
/// is moved to quarantine/, and `say` gets a sentence about it. Other if a file can't be read or written.
Result<chain::SignerSeed> SigningSeedOf(const DataDirectory& directory,
                                        const std::function<void(const std::string&)>& say = {});

/// Deletes both files durably. A later start makes a new key, which no list of signers names.
[[nodiscard]] Status DeleteSigningSeed(const DataDirectory& directory);

/// Integrity if one of the two files is damaged. Changes nothing.
[[nodiscard]] Status CheckSigningSeed(const DataDirectory& directory);

}  // namespace cairn::storage
