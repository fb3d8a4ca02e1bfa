#pragma once
// Reads the chain from a series of backup files, for `cairn restore`.

#include <optional>

#include "core/chain/block_format.h"
#include "formats/backup/series_reader.h"
#include "offline/backup_files.h"
#include "offline/old_chain.h"

namespace cairn::offline {

class BackupChain final : public OldChain {
 public:
  /// The backup's nodes may differ from `cluster`'s. Open replaces the store in `options`.
  BackupChain(BackupFiles files, chain::TrustAnchors trusted,
              const chain::GenesisParameters& cluster, backup::SeriesOptions options = {});

  /// Returns kIntegrity if the backup belongs to another cluster. Can also fail like Next.
  [[nodiscard]] Result<Base> Open(const std::string& directory, const Progress& progress) override;
  /// Requires: Open was called.
  [[nodiscard]] const backup::Summary& summary() const { return reader_->summary(); }

  [[nodiscard]] const BlockPtr& genesis() const override { return genesis_; }
  [[nodiscard]] std::uintmax_t bytes() const override { return files_.bytes; }
  [[nodiscard]] Micros signed_at() const override {
    return summary().signed_blocks > summary().last->slot() ? summary().head.MedianTime() * kSecond
                                                            : 0;
  }
  /// Fails like backup::SeriesReader::Next. Requires: Open has succeeded.
  [[nodiscard]] Result<std::vector<BlockPtr>> Next() override;
  [[nodiscard]] Status CopyHeads(const std::string& directory, Slot tip) const override;

 private:
  /// Returns null after the last block.
  [[nodiscard]] Result<BlockPtr> NextBlock();

  BackupFiles files_;
  chain::TrustAnchors trusted_;
  backup::SeriesOptions options_;
  chain::GenesisParameters cluster_;
  BlockPtr genesis_;
  std::optional<backup::SeriesReader> reader_;
  Base base_;
  std::vector<backup::KeptHead> heads_;
};

}  // namespace cairn::offline
