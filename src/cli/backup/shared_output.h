#pragma once
// Detects `>FILE 2>&1`, where a message on standard error would corrupt the backup or export.

#include <sys/stat.h>
#include <unistd.h>

#include <iostream>

#include "cli/common/streams.h"

namespace cairn::cli {

/// Returns true if standard error goes to the same file or pipe as standard output.
[[nodiscard]] inline bool StderrSharesStdout(const Streams& streams) {
  struct stat out{};
  struct stat err{};
  return streams.out == &std::cout && !streams.to_terminal && ::fstat(STDOUT_FILENO, &out) == 0 &&
         ::fstat(STDERR_FILENO, &err) == 0 && out.st_dev == err.st_dev && out.st_ino == err.st_ino;
}

}  // namespace cairn::cli
