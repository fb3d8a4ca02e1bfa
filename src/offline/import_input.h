#pragma once
// Opens the input of `cairn import`, and detects whether it is an etcd snapshot or an export.

#include <memory>
#include <string>

#include "base/common/status.h"
#include "offline/import.h"
#include "offline/import_snapshot.h"
#include "offline/import_source.h"
#include "offline/scratch_state.h"

namespace cairn::offline {

struct ImportInput {
  std::unique_ptr<ScratchState> index = nullptr;  ///< Holds a snapshot's key index.
  std::unique_ptr<ImportSource> source = nullptr;
  const SnapshotRemarks* remarks = nullptr;  ///< Owned by `source`; null for an export.
};

/// Opens `path` ("-" is standard input), and copies a piped snapshot to a temporary file. Returns
/// kUsage if it is unreadable or in use by etcd, and kOther if temporary files can't be written.
[[nodiscard]] Result<ImportInput> OpenImportInput(const std::string& path, bool may_lack_checksum,
                                                  const ImportProgress& progress);

}  // namespace cairn::offline
