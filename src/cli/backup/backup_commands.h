#pragma once
// Defines the commands `cairn backup`, `cairn backup verify` and `cairn export`.

#include <memory>
#include <string>
#include <vector>

#include "cli/common/command.h"
#include "cli/proofs/proof_file.h"

namespace cairn::cli {

/// The help text for the FILE argument of commands that read a series of backups.
inline constexpr char kSeriesHelp[] =
    "a full backup, then incremental ones and archives in their order; - reads standard input";
/// Adds --unsigned, which also accepts unsigned archive files at the end of a series.
void AddUnsignedFlag(CLI::App* app, bool* is_unsigned);

struct VerifyBackupArgs {
  std::vector<std::string> files = {};
  TrustArgs trust = {};
  bool is_unsigned = false;
};
/// Verifies a series of backup files, prints the result and returns the exit code. Error messages
/// name the command `command_name`.
[[nodiscard]] int RunVerifyBackup(const Context& context, const char* command_name,
                                  const VerifyBackupArgs& args);

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
