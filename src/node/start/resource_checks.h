#pragma once
// Checks resource limits and free disk space before anything is opened, because a library that hits
// a limit in the middle of its work aborts without a useful message. The needs are those of an idle
// process, with headroom for its work. A limit that is hit later is also reported.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "config/cluster.h"

namespace cairn::start {

struct ResourceNeeds {
  std::string subject;              ///< For messages, such as "a node".
  std::uint64_t files = 0;          ///< Open files.
  std::uint64_t threads = 0;        ///< In addition to the main thread.
  std::uint64_t address_bytes = 0;  ///< Address space.
  std::uint64_t file_bytes = 0;     ///< The size of the largest file.
};
[[nodiscard]] ResourceNeeds ServerNeeds();
/// Returns the needs of every command other than `cairn server`.
[[nodiscard]] ResourceNeeds ToolNeeds();

/// Returns kOther if a limit of this process is too low; the message names the limit, its value,
/// the need and the remedy. Starts trial threads, because no counter shows how many the user has.
[[nodiscard]] Status CheckLimits(const ResourceNeeds& needs);

/// Gives each of a node's databases its own threads for flushes and compactions, if the process
/// limits are ample, and logs their errors. Call this before opening a database.
void PrepareBackgroundWork();

/// Returns kOther if the disk of `directory` lacks the free space for a start plus `bytes`. The
/// message names the `purpose`, the free space and the need.
[[nodiscard]] Status CheckFreeSpace(const std::string& directory, std::uint64_t bytes,
                                    std::string_view purpose);

/// Returns kOther if the disk of `directory`, which need not exist yet, is too full for a start. A
/// start turns the ledger's logs into tables, creates new files for every database, and may migrate
/// block files. A node that passes this check but has less than kDiskReserveBytes free starts and
/// serves reads.
[[nodiscard]] Status CheckSpaceToStart(const std::string& directory);

/// Fails if the node would refuse even its own user, because the system can't identify local users.
[[nodiscard]] Status CheckUsersCanBeIdentified(const config::Cluster& cluster);

}  // namespace cairn::start
