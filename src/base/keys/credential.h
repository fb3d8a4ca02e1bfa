#pragma once
// systemd's credentials: copies of root's private files, which a service gets at its start in the
// folder $CREDENTIALS_DIRECTORY. The units in data/systemd load the credentials that are named here.

#include <string>

#include "base/common/status.h"

namespace cairn::keys {

inline constexpr char kNodeCredential[] = "node.key";      ///< The node's key file.
inline constexpr char kHttpCredential[] = "http.key";      ///< The private key of its certificate.
inline constexpr char kClientCredential[] = "client.key";  ///< The key file of a client.

/// The path of the credential if this process has credentials and may not read `path`; else `path`.
/// So a file that can be read always wins over a copy, which may be old. Usage if the credential is
/// needed and systemd has not loaded it.
[[nodiscard]] Result<std::string> OrCredential(const std::string& path, const std::string& name);

}  // namespace cairn::keys
