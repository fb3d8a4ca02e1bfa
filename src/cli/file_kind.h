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

/// Judges by the first bytes alone. A pipe can still be read whole through offline::SourceAt. Fails
/// if a file can't be read.
[[nodiscard]] Result<FileKind> KindOfFile(const std::string& path);

}  // namespace cairn::cli
