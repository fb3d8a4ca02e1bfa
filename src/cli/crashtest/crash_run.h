#pragma once
// One run of the user's command, against a new cluster of one node that crashes at a chosen write. In a larger
// cluster the other nodes might complete the write, so its fate could not be chosen.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::cli {

struct CrashPoint {
  std::uint32_t write = 0;  ///< Counted from 1 (node/faults/write_countdown.h).
  bool is_after = false;    ///< The node crashes after the commit of the write, not before it.

  [[nodiscard]] std::string side() const { return is_after ? "after" : "before"; }
};

struct CrashRun {
  std::optional<int> exit_code;  ///< Nothing if the command timed out.
  int interruption = 0;          ///< The signal by which the user ended the run, or 0.
  std::uint32_t writes = 0;      ///< The number of writes, up to and including the crash point.
  std::string last_write;        ///< The last of these, as in `put "color"`.
};

/// The file in a run's folder that has the command's standard output and error.
inline constexpr char kCrashRunOutput[] = "/output.log";

/// Creates `folder` and the cluster in it, runs the command, and restarts the node after its crash. Leaves no
/// process behind. Requires: CatchEnd, and no other thread, because it sets environment variables.
[[nodiscard]] Result<CrashRun> RunWithCrash(const std::vector<std::string>& command,
                                            CrashPoint point, Micros timeout,
                                            const std::string& folder);

}  // namespace cairn::cli
