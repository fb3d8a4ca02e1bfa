#pragma once
// The chain in a series of backup files, for the cluster that a cluster file describes.

#include "backup/series_reader.h"
#include "chain/block_format.h"
#include "offline/backup_files.h"
#include "offline/old_chain.h"

namespace cairn::offline {

class BackupChain final : public OldChain {
 public:
  BackupChain(BackupFiles files, chain::Trusted trusted, const chain::GenesisParameters& cluster);

  /// Reads the first block. Integrity if the backup is of another cluster, or the errors of Next.
  [[nodiscard]] Status Open();

  [[nodiscard]] const BlockPtr& genesis() const override { return genesis_; }
  [[nodiscard]] std::uintmax_t bytes() const override { return bytes_; }
  /// The errors of backup::SeriesReader. Requires: Open has succeeded.
  [[nodiscard]] Result<std::vector<BlockPtr>> Next() override;
  [[nodiscard]] Status CopyHeads(const std::string& directory, Slot tip) const override;

 private:
  /// Null at the end.
  [[nodiscard]] Result<BlockPtr> NextBlock();

  std::uintmax_t bytes_;
  BlockPtr genesis_;
  backup::SeriesReader reader_;
  std::vector<backup::KeptHead> heads_;
};

}  // namespace cairn::offline
