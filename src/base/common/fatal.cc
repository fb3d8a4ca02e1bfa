#include "base/common/fatal.h"

#include <unistd.h>

#include <string>

namespace cairn {

void StopNow(const Status& why) {
  // This bypasses the streams: a console that is blocked on its input holds the lock of stdin, and
  // flushing all streams would wait for it.
  const std::string line = "cairn: " + why.message() + "\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, line.data(), line.size());
  ::_exit(ExitCode(why.code()));
}

}  // namespace cairn
