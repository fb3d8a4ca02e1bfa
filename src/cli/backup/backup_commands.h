#pragma once
// The verbs `backup`, `backup verify` and `export`.

#include <memory>

#include "cli/verb.h"

namespace cairn::cli {

/// For the verbs that read a series of files.
inline constexpr char kSeriesHelp[] =
    "a full backup, then incremental ones and archives in their order; - reads standard input";
void AddUnsigned(CLI::App* verb, bool* is_unsigned);

void AddBackupCommands(CLI::App* app, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
