#pragma once
// The verbs `backup`, `backup verify` and `export`.

#include <memory>
#include <string>
#include <vector>

#include "cli/verb.h"

namespace cairn::cli {

/// For the verbs that read a series of files.
inline constexpr char kSeriesHelp[] =
    "a full backup, then incremental ones and archives in their order; - reads standard input";
void AddUnsigned(CLI::App* verb, bool* is_unsigned);

struct VerifyBackupWords {
  std::vector<std::string> files = {};
  TrustWords trust = {};
  bool is_unsigned = false;
};
/// Prints the verdict on a series of backup files, and returns the exit code. Errors name `command`.
[[nodiscard]] int RunVerifyBackup(const Context& context, const char* command,
                                  const VerifyBackupWords& words);

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
