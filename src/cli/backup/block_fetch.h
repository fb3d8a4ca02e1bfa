#pragma once
// Fetches the blocks of a backup (item_fetcher.h), and verifies each block and its parent hash.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "cli/backup/piece_fetch.h"
#include "formats/backup/format.h"

namespace cairn::cli {

class BlockFetch {
 public:
  /// Fetches the blocks of the file that `start` describes, or only those above `base` if that is
  /// not 0. `id` identifies the backup (api::BackupCall::backup).
  BlockFetch(client::Client* client, std::function<Micros()> now, std::vector<NodeId> nodes,
             const backup::Start& start, Slot base = 0, std::uint64_t id = 0);
  BlockFetch(const BlockFetch&) = delete;
  BlockFetch& operator=(const BlockFetch&) = delete;

  /// Returns the next block, which stays valid until the next call. Returns the errors of
  /// ItemFetcher::Next, and kUsage if the block needs a newer release.
  [[nodiscard]] Result<const Block*> Next();
  [[nodiscard]] NodeId node() const { return pieces_.node(); }

 private:
  Status Take(Slot slot, std::string_view encoded);

  std::optional<Hash> parent_;  // unknown for the first block above a base
  BlockPtr block_;
  PieceFetch pieces_;
};

}  // namespace cairn::cli
