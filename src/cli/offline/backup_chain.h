#pragma once
// The chain in a series of backup files, for the cluster that a cluster file names.

#include <optional>

#include "cli/offline/backup_files.h"
#include "cli/offline/old_chain.h"
#include "core/chain/block_format.h"
#include "formats/backup/series_reader.h"

namespace cairn::offline {

class BackupChain final : public OldChain {
 public:
  /// The backup may have other nodes than `cluster`. `may_end_unsigned`: see backup::SeriesOptions.
  BackupChain(BackupFiles files, chain::Trusted trusted, const chain::GenesisParameters& cluster,
              bool may_end_unsigned = false);

  /// Integrity if the backup is of another cluster, or the errors of Next.
  [[nodiscard]] Result<Base> Open(const std::string& directory, const Progress& progress) override;
  /// Requires: Open was called.
  [[nodiscard]] const backup::Summary& summary() const { return reader_->summary(); }

  [[nodiscard]] const BlockPtr& genesis() const override { return genesis_; }
  [[nodiscard]] std::uintmax_t bytes() const override { return files_.bytes; }
  [[nodiscard]] Micros signed_at() const override {
    return summary().signed_blocks > summary().last->slot() ? summary().head.Time() * kSecond : 0;
  }
  /// The errors of backup::SeriesReader. Requires: Open has succeeded.
  [[nodiscard]] Result<std::vector<BlockPtr>> Next() override;
  [[nodiscard]] Status CopyHeads(const std::string& directory, Slot tip) const override;

 private:
  /// Null at the end.
  [[nodiscard]] Result<BlockPtr> NextBlock();

  BackupFiles files_;
  chain::Trusted trusted_;
  bool may_end_unsigned_;
  chain::GenesisParameters cluster_;
  BlockPtr genesis_;
  std::optional<backup::SeriesReader> reader_;
  Base base_;
  std::vector<backup::KeptHead> heads_;
};

}  // namespace cairn::offline
