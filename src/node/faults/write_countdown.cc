#include "node/faults/write_countdown.h"

#include <fmt/format.h>
#include <unistd.h>

#include <string>

#include "node/faults/call_description.h"

namespace cairn::node {

void WriteCountdown::Count(std::span<const BlockPtr> blocks) {
  for (const BlockPtr& block : blocks) {
    for (const Request& request : block->requests) {
      if (expired()) {
        return;
      }
      const std::string write = DescribeWrite(request, "").name();
      if (!write.empty() && seen_.emplace(request.client, request.sequence).second) {
        // Bypasses the log, which may drop a line or still have it queued at the crash.
        const std::string line = fmt::format("client write {}: {}\n", seen_.size(), write);
        [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, line.data(), line.size());
      }
    }
  }
}

}  // namespace cairn::node
