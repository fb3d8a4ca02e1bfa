#pragma once
// Runs work in a process of its own, without a terminal, and waits until that work says that it has begun.

#include <functional>
#include <string>

#include "base/common/status.h"
#include "storage/files/files.h"

namespace cairn::cli {

/// The process that waits, as the one in the background sees it. It takes one message.
class DevStarter {
 public:
  explicit DevStarter(int pipe) : pipe_(pipe) {}

  /// The work has begun. False if nobody waits any more.
  [[nodiscard]] bool Tell(const std::string& words);
  /// Ends this process.
  [[noreturn]] void Fail(const Status& why);

 private:
  bool Send(Code code, const std::string& words);

  int pipe_;
};

/// Returns what `work` tells its starter. If `work` returns, that is its failure. The new process keeps none of
/// the caller's descriptors, so that no reader of a pipe waits for it. Requires: this process has one thread.
Result<std::string> RunInBackground(const std::function<Status(DevStarter*)>& work);

/// Appends standard output and standard error to the file.
Status LogTo(const std::string& path);
/// Opens the log for appending.
[[nodiscard]] storage::FileDescriptor OpenDevLog(const std::string& path);

/// The process for whose lifetime a cluster runs. A later process with the same id is not mistaken for it.
class DevOwner {
 public:
  /// `pid`: 0 if there is no owner.
  explicit DevOwner(int pid);
  /// Also true for a process that never existed, or that its parent has not reaped yet.
  [[nodiscard]] bool HasEnded() const;

 private:
  const int pid_;
  const storage::FileDescriptor stat_;
};

}  // namespace cairn::cli
