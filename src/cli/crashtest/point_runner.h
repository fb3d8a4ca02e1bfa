#pragma once
// Tests crash points side by side. Each point gets its own process, because a run sets environment variables
// and adopts the orphans of its command.

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "cli/crashtest/crash_run.h"

namespace cairn::cli {

class PointRunner {
 public:
  /// Receives the run that decides a point, and its folder. A failure stops the test.
  using TakeRun = std::function<Status(const CrashPoint&, CrashRun, const std::string& folder)>;

  /// The runs get their folders in `root`. Requires: CatchEnd, and no other thread.
  PointRunner(std::string root, std::size_t jobs) : root_(std::move(root)), jobs_(jobs) {}

  /// Calls `take` in the order of the points. Leaves no process, and only the folders that `take` has seen.
  Status Test(const RunOptions& options, const std::vector<CrashPoint>& points,
              const TakeRun& take);
  /// The signal that has interrupted the test, or 0.
  [[nodiscard]] int interruption() const { return interruption_; }

 private:
  [[nodiscard]] std::string FolderOf(const CrashPoint& point) const;
  /// Returns the process id, or -1.
  [[nodiscard]] int StartWorker(const RunOptions& options, const CrashPoint& point) const;
  [[nodiscard]] CrashRun TakeResult(const CrashPoint& point) const;

  const std::string root_;
  const std::size_t jobs_;
  int interruption_ = 0;
};

}  // namespace cairn::cli
