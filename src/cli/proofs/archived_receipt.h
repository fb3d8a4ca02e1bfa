#pragma once
// `cairn receipt --archive DIR` creates a receipt for a pruned request. The block comes from an
// archive file, which need not be trusted: the cluster proves that the block is in its history.

#include <string>

#include "client/proof_client.h"

namespace cairn::cli {

/// Returns the index of the request that wrote `value` to `key`. Returns kNotFound if the block has
/// none, and kUsage if it has several, because only the state shows which one took effect.
[[nodiscard]] Result<std::uint32_t> FindWrite(const Block& block, const std::string& key,
                                              const std::string& value);

/// Returns a receipt for the slot and index in `call`, or for the last write of its key. Returns
/// kCompacted if no file in `directory` has the block, and kUsage if it is not an archive.
[[nodiscard]] Result<client::HeadStore::CheckedProof> ReceiptFromArchive(
    client::Client* client, client::ProofClient* proofs, const std::string& directory,
    api::ReceiptCall call);

}  // namespace cairn::cli
