#pragma once
// Recognizes the files that `cairn verify` takes.

#include <string>

#include "base/common/status.h"

namespace cairn::cli {

enum class FileKind {
  kUnknown,
  kDataDirectory,
  kBackup,
  kProof,  ///< A receipt, a head, or a proof of entries.
  kEvidence,
};

/// Judges by the first bytes alone. Never reads from a pipe or a device. Fails if a regular file can't
/// be read.
[[nodiscard]] Result<FileKind> KindOfFile(const std::string& path);

}  // namespace cairn::cli
