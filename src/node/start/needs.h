#pragma once
// What this program needs from the system. It checks this before it opens anything, because a
// library that hits a limit in the middle of its work aborts, and the user learns nothing from
// that. The needs are those of an idle process, with room for its work. A limit that is hit later
// is reported with a sentence, too.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/common/status.h"

namespace cairn::start {

struct Needs {
  std::string who;                  ///< "a node"
  std::uint64_t files = 0;          ///< Open at the same time.
  std::uint64_t threads = 0;        ///< In addition to the first one.
  std::uint64_t address_bytes = 0;  ///< Address space.
  std::uint64_t file_bytes = 0;     ///< The largest file.
};
[[nodiscard]] Needs NeedsOfServer();
/// For every other verb.
[[nodiscard]] Needs NeedsOfTool();

/// Other if a limit of this process is too low; the message names the limit, its value, the need,
/// and what to do. Threads are tried out: no number says how many the user already has.
[[nodiscard]] Status CheckLimits(const Needs& needs);

/// Gives each of a node's databases its own threads for flushes and compactions, if the limits of the
/// process are ample, and logs their errors. Call it before a database is opened.
void PrepareBackgroundWork();

/// Returns kOther if the disk of the data directory has too little free space for a start and `bytes` more.
/// The message names the `purpose`, the free space and the need.
[[nodiscard]] Status CheckFreeSpace(const std::string& directory, std::uint64_t bytes,
                                    std::string_view purpose);

/// Other if the disk has no room for a start in the data directory (which need not exist yet); the
/// message names what is free and what is needed. A start turns the ledger's logs into tables, and
/// every database begins new files; it may also have to migrate block files. A node that has room for this, but less than its reserve,
/// starts and serves reads (limits.h).
[[nodiscard]] Status CheckRoom(const std::string& directory);

}  // namespace cairn::start
