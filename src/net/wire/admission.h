#pragma once
// The keys that a port admits. If the cluster file has no keys, a port has no Admission: nothing is
// encrypted, and local_user.h decides who is served.

#include <optional>
#include <set>
#include <string>

#include "base/keys/key.h"

namespace cairn::net {

struct Admission {
  keys::LinkKeys own;               ///< This node's key pair.
  std::set<keys::PublicKey> known;  ///< The admitted keys.
  bool plain = false;               ///< Also accepts links without keys.
  /// Sends an ERROR command to a refused client, which stops a ZeroMQ socket from retrying.
  bool sends_reason = false;
};

/// Returns the log line for a refused connection. `port` is a name such as "client port", and `key`
/// is the key that the other side has proved, if any.
[[nodiscard]] std::string DescribeDenial(const std::string& remote, const std::string& port,
                                         const std::optional<keys::PublicKey>& key);

}  // namespace cairn::net
