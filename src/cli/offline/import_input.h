#pragma once
// The file that `cairn import` is given. Its first bytes tell whether it is a snapshot of etcd or an export.

#include <memory>
#include <string>

#include "base/common/status.h"
#include "cli/offline/import.h"
#include "cli/offline/import_snapshot.h"
#include "cli/offline/import_source.h"
#include "cli/offline/scratch_state.h"

namespace cairn::offline {

struct ImportInput {
  std::unique_ptr<ScratchState> index = nullptr;  ///< Of a snapshot.
  std::unique_ptr<ImportSource> source = nullptr;
  const SnapshotRemarks* remarks = nullptr;  ///< Within the source; null: it is an export.
};

/// "-" is standard input. A snapshot that comes through a pipe is copied into a temporary file.
///
/// Usage if the file can't be read, or if a running etcd has it open. Other or Full if there is no room for
/// the temporary files.
[[nodiscard]] Result<ImportInput> OpenImportInput(const std::string& path,
                                                  const ImportProgress& progress);

}  // namespace cairn::offline
