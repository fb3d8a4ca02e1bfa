#pragma once
// Fetches the blocks of a backup (item_fetcher.h), and verifies each block and its parent hash.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "cli/backup/item_fetcher.h"
#include "formats/backup/format.h"

namespace cairn::cli {

class BlockFetcher {
 public:
  /// Fetches the blocks of the file that `start` describes, or only those above `base` if that is
  /// not 0. `id` identifies the backup (api::BackupCall::backup).
  BlockFetcher(client::Client* client, std::function<Micros()> now, std::vector<NodeId> nodes,
               const backup::StartFrame& start, Slot base = 0, std::uint64_t id = 0);
  BlockFetcher(const BlockFetcher&) = delete;
  BlockFetcher& operator=(const BlockFetcher&) = delete;

  /// Returns the next block, which stays valid until the next call. Returns the errors of
  /// ItemFetcher::Next, and kUsage if the block needs a newer release.
  [[nodiscard]] Result<const Block*> Next();
  [[nodiscard]] NodeId node() const { return items_.node(); }

 private:
  Status ValidateBlock(Slot slot, std::string_view encoded);

  std::optional<Hash> parent_;  // unknown for the first block above a base
  BlockPtr block_;
  ItemFetcher items_;
};

}  // namespace cairn::cli
