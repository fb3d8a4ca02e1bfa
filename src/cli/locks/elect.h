#pragma once
// `cairn elect`: the candidates of one election. The first one in the queue (client/recipes/place.h) leads until
// it ends or loses its lease.

#include <cstdint>
#include <string>

#include "cli/streams.h"
#include "client/client.h"

namespace cairn::cli {

struct Election {
  std::string name;
  std::string value;  ///< What others read of the holder, for example an address.
  std::uint32_t seconds = 10;
};

/// Prints a line when this candidate is elected, and leads until the process is told to end.
/// Returns 4 if the leadership was lost.
[[nodiscard]] int RunCandidate(const Election& election, client::Client* client,
                               const Streams& streams, bool json);
/// Prints the leader, now and after each change, until the process is ended.
[[nodiscard]] int RunObserver(const std::string& name, client::Client* client,
                              const Streams& streams, bool json);

}  // namespace cairn::cli
