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

/// Runs `cairn backup verify`, and returns its exit code.
[[nodiscard]] int VerifyBackupFiles(const Context& context, const std::vector<std::string>& files,
                                    const TrustWords& trust);

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
