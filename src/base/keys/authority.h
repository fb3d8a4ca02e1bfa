#pragma once
// A certificate authority for one cluster (X.509, RFC 5280; keys on the curve P-256). Certificates and
// keys are text in PEM. It touches no file and reads no clock.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"

struct x509_st;

namespace cairn::keys {

/// In seconds since the Unix epoch.
struct Validity {
  std::int64_t from = 0;
  std::int64_t until = 0;
};

/// What a certificate says.
struct Subject {
  std::string name;  ///< The common name: 1 to 64 bytes.
  /// Names and IP addresses. With some, the certificate is for a server; without, for a client.
  std::vector<std::string> hosts = {};
  Validity validity = {};
};

struct CertifiedKey {
  std::string certificate;
  std::string key;  ///< The private one.
};

/// The host as Authority::Read returns it: an IP address in its usual form, or a name in lower case.
[[nodiscard]] std::string HostInCertificates(const std::string& host);
/// Returns the names and IP addresses for which one of OpenSSL's certificates is valid.
[[nodiscard]] std::vector<std::string> HostsOf(const x509_st* certificate);

class Authority {
 public:
  /// A new key, and a certificate with which it signs those of servers and clients.
  [[nodiscard]] static CertifiedKey Found(const std::string& name, Validity validity);
  /// Takes the first certificate of the text. Usage, with the reason, if there is none, if it is no
  /// authority's, or if the key is not its key.
  [[nodiscard]] static Result<Authority> Open(const CertifiedKey& texts);

  [[nodiscard]] Validity validity() const;
  /// A new key, and its certificate.
  [[nodiscard]] CertifiedKey Issue(const Subject& subject) const;
  /// Nothing unless the text begins with a certificate that this authority has signed.
  [[nodiscard]] std::optional<Subject> Read(const std::string& certificate) const;
  /// A new certificate for the key of an old one. Requires: Read accepts the old one.
  [[nodiscard]] std::string Renew(const std::string& certificate, const Subject& subject) const;

 private:
  struct Signer;
  explicit Authority(std::shared_ptr<const Signer> signer);

  std::shared_ptr<const Signer> signer_;
};

}  // namespace cairn::keys
