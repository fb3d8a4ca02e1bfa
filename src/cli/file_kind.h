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

/// Classifies a file by its first bytes, or a directory by its contents. A pipe can still be read
/// from its start through offline::SourceAt. Fails if a file can't be read.
[[nodiscard]] Result<FileKind> KindOfFile(const std::string& path);

}  // namespace cairn::cli
