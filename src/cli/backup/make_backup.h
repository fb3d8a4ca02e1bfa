#pragma once
// `cairn backup FILE`: gets a signed head, and writes the base and the blocks up to it as a backup file
// (formats/backup/format.h). Each block is verified before it is written, and the last one must be the head's.

#include <string>

#include "cli/invocation.h"
#include "core/chain/proof_check.h"

namespace cairn::cli {

struct BackupOrder {
  std::string file = {};   ///< "-": standard output.
  std::string after = {};  ///< The file or archive that this one continues; empty: a full backup.
  chain::Trusted trusted = {};
};

/// "slots 0 to 17". `base` is 0 if the backup has none.
[[nodiscard]] std::string SlotsOfBackup(Slot base, Slot first, Slot last);
/// Returns the exit code.
int MakeBackup(const Invocation& verb, const BackupOrder& order);

}  // namespace cairn::cli
