#pragma once
// Recognizes the files that cairn writes, so that a command can name the right command for a wrong file.

#include <CLI/CLI.hpp>
#include <iosfwd>
#include <string>

#include "base/common/status.h"

namespace cairn::cli {

enum class FileKind {
  kUnknown,
  kDataDirectory,
  kBackup,
  kProof,  ///< A receipt, a head, or a proof of entries.
  kEvidence,
  kExport,
  kEtcdSnapshot,
  kKey,
  kClusterFile,
};

/// Judges by the first bytes alone. Never reads from a pipe or a device. Fails if a regular file can't
/// be read.
[[nodiscard]] Result<FileKind> KindOfFile(const std::string& path);

/// Call this after the parsed command has failed. Prints a line for each of its arguments that names
/// another kind of file than the command reads.
void ExplainWrongFiles(const CLI::App& app, std::ostream& err);

}  // namespace cairn::cli
