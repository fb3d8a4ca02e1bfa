#pragma once
// Runs work in a detached process without a terminal, and waits until it reports that it is ready.

#include <functional>
#include <string>

#include "base/common/status.h"
#include "storage/files/files.h"

namespace cairn::dev {

/// Sends a single message from the background process to its waiting parent.
class StartupNotifier {
 public:
  explicit StartupNotifier(int pipe) : pipe_(pipe) {}

  /// Reports a successful start. Returns false if the parent is no longer waiting.
  [[nodiscard]] bool NotifyReady(const std::string& payload);
  /// Reports the error, and exits this process.
  [[noreturn]] void FailAndExit(const Status& status);

 private:
  bool Send(Code code, const std::string& payload);

  int pipe_;
};

/// Forks, runs `work` in the child, and returns what the child reports. A return from `work` counts
/// as a failure. The child closes all inherited descriptors, so that no reader of a pipe waits for
/// it. Requires: the process has a single thread.
Result<std::string> RunInBackground(const std::function<Status(StartupNotifier*)>& work);

/// Redirects standard output and standard error to the end of the file.
Status RedirectOutputTo(const std::string& path);
[[nodiscard]] storage::FileDescriptor OpenLogForAppend(const std::string& path);

/// The process whose exit stops the cluster (--owner). Detects the exit even if the pid is reused.
class OwnerProcess {
 public:
  /// A `pid` of 0 means no owner, so HasExited is always false.
  explicit OwnerProcess(int pid);
  /// Also returns true for a process that never existed, and for a zombie.
  [[nodiscard]] bool HasExited() const;

 private:
  const int pid_;
  const storage::FileDescriptor stat_;
};

}  // namespace cairn::dev
