#pragma once
// Reads a PEM file (RFC 7468) for OpenSSL.

#include <string>

#include "base/common/status.h"

namespace cairn::keys {

/// Reads a file of up to 1 MiB and strips comments and indentation, which would make OpenSSL skip a
/// block. Error messages do not include the path.
[[nodiscard]] Result<std::string> ReadPem(const std::string& path);

}  // namespace cairn::keys
