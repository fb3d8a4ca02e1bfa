#pragma once
// Support for systemd credentials: copies of root's private files that a service receives at
// startup in $CREDENTIALS_DIRECTORY. The units in data/systemd load the credentials named here.

#include <string>

#include "base/common/status.h"

namespace cairn::keys {

inline constexpr char kNodeCredential[] = "node.key";      ///< The node's key file.
inline constexpr char kHttpCredential[] = "http.key";      ///< The node's TLS private key.
inline constexpr char kClientCredential[] = "client.key";  ///< A client's key file.

/// Returns the path of the credential `name` if this process has credentials and lacks permission
/// to read `path`. Otherwise returns `path`, because the copy may be stale. Returns kUsage if the
/// credential is needed but systemd has not loaded it.
[[nodiscard]] Result<std::string> PathOrCredential(const std::string& path,
                                                   const std::string& name);

}  // namespace cairn::keys
