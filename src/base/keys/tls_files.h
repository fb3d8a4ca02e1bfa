#pragma once
// Where the certificate of an HTTP server is.

#include <string>

namespace cairn::keys {

/// PEM files. Without a certificate, HTTP is served in the clear.
struct TlsFiles {
  std::string certificate;  ///< The server's, followed by those that lead to its authority.
  std::string key;
  std::string client_ca =
      {};  ///< The authorities of clients' certificates; empty: none is asked for.

  [[nodiscard]] bool any() const { return !certificate.empty(); }
};

}  // namespace cairn::keys
