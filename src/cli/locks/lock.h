#pragma once
// `cairn lock`: runs a command while it holds a lock. api/ops/queue.h describes the queue.

#include <cstdint>
#include <string>
#include <vector>

#include "cli/streams.h"
#include "client/client.h"

namespace cairn::cli {

struct LockCommand {
  std::string name;
  std::vector<std::string> command;
  std::uint32_t seconds = 10;
};

/// Returns the exit code of the command, or that of an error; 4 if the lock was lost.
[[nodiscard]] int RunLock(const LockCommand& lock, client::Client* client, const Streams& streams,
                          bool json);

}  // namespace cairn::cli
