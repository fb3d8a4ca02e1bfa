#pragma once
// Reads the contents of frames. The client that makes a backup and the reader of files both do that.

#include <memory>
#include <string_view>

#include "base/common/block.h"
#include "core/chain/head.h"
#include "core/checkpoint/index.h"
#include "formats/backup/format.h"

namespace cairn::backup {

/// Like chain::DecodeBlock, but Usage if the block raises the cluster version above this program's.
[[nodiscard]] Result<BlockPtr> ReadBlock(std::string_view encoded,
                                         std::shared_ptr<Block> spare = nullptr);
/// Integrity unless the bytes are the index of that base. Usage as for ReadBlock.
[[nodiscard]] Result<checkpoint::IndexPtr> ReadIndexOfBase(std::string_view bytes,
                                                           const BaseName& name);
/// Whether the block has the kPrune that vouches for that checkpoint.
[[nodiscard]] bool VouchesFor(const Block& block, Slot slot, const Hash& digest);
/// What the note of a head says. Its signatures are not checked.
[[nodiscard]] Result<chain::Head> ReadHead(std::string_view note);

}  // namespace cairn::backup
