#pragma once
// Whom a port admits. Without keys in the cluster file there is no admission: then nothing is
// encrypted, and local_user.h decides who is served.

#include <optional>
#include <set>
#include <string>

#include "base/keys/key.h"

namespace cairn::net {

struct Admission {
  keys::LinkKeys own;               ///< This node's, which the others know.
  std::set<keys::PublicKey> known;  ///< Who proves that he holds one of these is admitted.
  bool plain = false;               ///< Links without keys are accepted, too.
  /// Tells those who are refused why. ZeroMQ's sockets then give up.
  bool says_why = false;
};

/// Says who was not admitted. `port`: "client port". `key`: the one that was proved, if any.
[[nodiscard]] std::string DeniedText(const std::string& remote, const std::string& port,
                                     const std::optional<keys::PublicKey>& key);

}  // namespace cairn::net
