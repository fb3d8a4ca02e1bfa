#pragma once
// Tests crash points in parallel. Each point gets its own process, because a run sets environment
// variables and adopts the orphans of its command.

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "crashtest/crash_run.h"

namespace cairn::crashtest {

class PointRunner {
 public:
  /// Receives the run that determines a point's result, and its folder. An error stops the test.
  using RunCallback = std::function<Status(const CrashPoint&, CrashRun, const std::string& folder)>;

  /// Creates each run's folder in `root`, and runs up to `jobs` points at once.
  /// Requires: process::CatchInterrupts has been called, and the process has a single thread.
  PointRunner(std::string root, std::size_t jobs) : root_(std::move(root)), jobs_(jobs) {}

  /// Calls `callback` in the order of the points. Leaves no process behind, and deletes the folders
  /// that `callback` has not seen.
  Status TestPoints(const RunOptions& options, const std::vector<CrashPoint>& points,
                    const RunCallback& callback);
  /// Returns the signal that interrupted the test, or 0.
  [[nodiscard]] int interrupt_signal() const { return interrupt_signal_; }

 private:
  [[nodiscard]] std::string RunFolder(const CrashPoint& point) const;
  /// Returns the process id, or -1.
  [[nodiscard]] int StartWorker(const RunOptions& options, const CrashPoint& point) const;
  [[nodiscard]] CrashRun TakeResult(const CrashPoint& point) const;

  const std::string root_;
  const std::size_t jobs_;
  int interrupt_signal_ = 0;
};

}  // namespace cairn::crashtest
