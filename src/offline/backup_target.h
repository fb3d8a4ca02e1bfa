#pragma once
// Decides whether a new backup may overwrite an older one. A job that keeps running after a restore
// or after `cairn prune` must not destroy the only copy of the blocks that the cluster has lost.

#include <optional>
#include <string>

#include "client/proof_client.h"
#include "formats/backup/format.h"
#include "offline/backup_nodes.h"
#include "offline/output_file.h"

namespace cairn::offline {

struct BackupTarget {
  OutputFile file;
  // The remaining fields describe the backup that the file holds now, as far as it is readable.
  std::optional<backup::StartFrame> start = {};
  Slot base = 0;
  std::optional<chain::Proof> proof = {};  ///< The proof of its last block.
};

/// Returns the errors of OutputFile::Create, and kUsage if `file` is an archive file or is `after`,
/// the file that the new backup continues.
[[nodiscard]] Result<BackupTarget> OpenBackupTarget(const std::string& file,
                                                    const std::string& after);
/// Returns kUsage if the old backup has blocks that the backup `next` would lack, unless the
/// retention policy has given them up.
[[nodiscard]] Status CheckReplaceable(const BackupTarget& old, const backup::StartFrame& next,
                                      const BackupNodes& nodes, const chain::VerifiedProof& head,
                                      client::Client* client, client::ProofClient* proofs);

}  // namespace cairn::offline
