#pragma once
// Splits a PEM file (RFC 7468) into its blocks, and names the usual mistakes. OpenSSL's own reader
// skips what it does not recognize, and reports every other mistake as "PEM lib".

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"

namespace cairn::keys {

struct PemBlock {
  std::size_t line = 0;  ///< The number of its BEGIN line.
  std::string text;      ///< The whole block, without indentation and with LF as the line end.
};

struct PemFile {
  std::vector<PemBlock> certificates;
  std::vector<PemBlock> private_keys;
  /// The first line that seems to belong to a certificate but is in none of the above; 0: none.
  /// Lines that begin with '#' are comments.
  std::size_t skipped_line = 0;
  /// What the file is, for a message that says what it lacks: "it is empty", "it is DER, not PEM".
  std::string description;
};

/// Accepts indentation, CRLF, a byte order mark, and blocks that share a line. A block
/// without an END line is returned as far as it goes.
[[nodiscard]] PemFile SplitPem(std::string_view bytes);
/// Reads and splits a file of up to 1 MiB. The message of an error is the reason, without the path.
[[nodiscard]] Result<PemFile> ReadPem(const std::string& path);

}  // namespace cairn::keys
