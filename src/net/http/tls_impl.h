#pragma once
// What the sources of tls.h share. tls.cc loads an identity, tls_checks.cc finds problems with it or
// its replacement, and tls_session.cc serves a connection.

#include <openssl/ssl.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "net/http/tls.h"

namespace cairn::net::http {

using X509List = std::vector<std::shared_ptr<X509>>;

struct TlsContext {
  keys::TlsFiles files;
  std::shared_ptr<SSL_CTX> ssl_context = nullptr;
  X509List certificates = {};  ///< From http_cert, the server's own first.
  X509List chain = {};   ///< The part of http_cert that leads from the first towards its root.
  X509List bundle = {};  ///< From http_client_ca.
  std::set<std::string> authorities = {};  ///< The fingerprints of `bundle`.
  std::string skip_warning = {};           ///< "FILE: reason" if a certificate was not read.
  CertificateExpiries expiries = {};
};

[[nodiscard]] Status UnusableFile(const std::string& file, const std::string& reason);
[[nodiscard]] int ClampToInt(std::size_t bytes);
[[nodiscard]] std::string FingerprintOf(const X509* certificate);
[[nodiscard]] std::int64_t ToUnixTime(const ASN1_TIME* time);
[[nodiscard]] std::int64_t NotAfter(const std::shared_ptr<X509>& certificate);
[[nodiscard]] std::string SubjectOf(const std::shared_ptr<X509>& certificate);
/// Returns the candidate that has signed `subject` and expires last, or null.
[[nodiscard]] std::shared_ptr<X509> FindIssuer(const X509List& candidates,
                                               const std::shared_ptr<X509>& subject);
[[nodiscard]] bool IsSelfSigned(const std::shared_ptr<X509>& certificate);
/// Returns whether the two certificates have the same subject and key, as after a renewal.
[[nodiscard]] bool IsSameAuthority(const std::shared_ptr<X509>& a, const std::shared_ptr<X509>& b);

}  // namespace cairn::net::http
