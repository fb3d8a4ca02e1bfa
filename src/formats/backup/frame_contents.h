#pragma once
// Decodes the contents of backup frames, both while a backup is made and when it is read.

#include <memory>
#include <string_view>

#include "base/common/block.h"
#include "core/chain/head.h"
#include "core/checkpoint/index.h"
#include "formats/backup/format.h"

namespace cairn::backup {

/// Like chain::DecodeBlock, but returns kUsage if the block sets an unsupported cluster version.
[[nodiscard]] Result<BlockPtr> ReadBlock(std::string_view encoded,
                                         std::shared_ptr<Block> spare = nullptr);
/// Parses a base's index. Returns kIntegrity if it is malformed or its slot or digest differs from
/// `base`, and kUsage if its cluster version is unsupported.
[[nodiscard]] Result<checkpoint::IndexPtr> ReadBaseIndex(std::string_view bytes,
                                                         const BaseDescriptor& base);
/// Returns true if the block has a kPrune request with this checkpoint slot and digest.
[[nodiscard]] bool HasPruneFor(const Block& block, Slot slot, const Hash& digest);
/// Parses the head in a signed note, without verifying the signatures.
[[nodiscard]] Result<chain::Head> ReadHead(std::string_view note);

}  // namespace cairn::backup
