#pragma once
// `cairn verify` chooses the verifier for a proof, a backup, a data directory or a running cluster.

#include <CLI/CLI.hpp>
#include <string>

#include "base/common/status.h"
#include "cli/common/streams.h"

namespace cairn::cli {

enum class FileKind {
  kUnknown,
  kDataDirectory,
  kBackup,
  kProof,  ///< A receipt, a head, or a proof of entries.
  kEvidence,
  kRecord,  ///< The writes of `cairn bench --record`.
};

/// Classifies a file by its first bytes, or a directory by its contents. A pipe can still be read
/// from its start through offline::MakeFileSource. Fails if a file can't be read.
[[nodiscard]] Result<FileKind> DetectFileKind(const std::string& path);

/// Adds the command. The pointers must stay valid until parsing ends.
void AddVerify(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams);

}  // namespace cairn::cli
