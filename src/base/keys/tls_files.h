#pragma once
// The paths of an HTTP server's TLS certificate, key and client authorities.

#include <string>

namespace cairn::keys {

/// All files are PEM. Without a certificate, HTTP is served unencrypted.
struct TlsFiles {
  std::string certificate;  ///< The server's certificate, followed by any intermediates.
  std::string key;
  /// The CAs that sign client certificates. If empty, clients are not asked for a certificate.
  std::string client_ca = {};

  [[nodiscard]] bool enabled() const { return !certificate.empty(); }
};

}  // namespace cairn::keys
