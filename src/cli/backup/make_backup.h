#pragma once
// `cairn backup FILE`: fetches a signed head, and writes the base and the blocks up to that head to
// a backup file (formats/backup/format.h). Each block is verified before it is written, and the
// last block must match the head.

#include <string>

#include "cli/invocation.h"
#include "core/chain/proof_check.h"

namespace cairn::cli {

struct BackupOptions {
  std::string file = {};   ///< "-" means standard output.
  std::string after = {};  ///< The backup or archive to continue; empty means a full backup.
  chain::TrustAnchors trusted = {};
};

/// Returns text such as "slots 0 to 17". `base` is 0 if the backup has no base.
[[nodiscard]] std::string DescribeBackupSlots(Slot base, Slot first, Slot last);
/// Writes the backup, prints a summary and returns the exit code.
int MakeBackup(const Invocation& command, const BackupOptions& options);

}  // namespace cairn::cli
