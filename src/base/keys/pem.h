#pragma once
// Reads a PEM file (RFC 7468) for OpenSSL.

#include <string>

#include "base/common/status.h"

namespace cairn::keys {

/// Returns the text of a file of up to 1 MiB, without comments and without indentation, which would make
/// OpenSSL skip a block. The message of an error is the reason, without the path.
[[nodiscard]] Result<std::string> ReadPem(const std::string& path);

}  // namespace cairn::keys
