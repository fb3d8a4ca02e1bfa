#pragma once
// `cairn receipt --archive DIR`: the first receipt of a pruned request. The block comes from an archive file,
// and the cluster proves that its history has that block. So the file needs no trust.

#include <string>

#include "client/proof_client.h"

namespace cairn::cli {

/// The place of the request that has written this value to the key. NotFound if the block has none; Usage
/// if it has several, because only the state could tell which of them took effect.
[[nodiscard]] Result<std::uint32_t> FindWrite(const Block& block, const std::string& key,
                                              const std::string& value);

/// `call` names slot and index, or the key whose last write is meant. Compacted if no file in `directory`
/// has the block; Usage if it is no archive.
[[nodiscard]] Result<client::HeadMemory::Met> ReceiptFromArchive(client::Client* client,
                                                                 client::ProofClient* proofs,
                                                                 const std::string& directory,
                                                                 api::ReceiptCall call);

}  // namespace cairn::cli
