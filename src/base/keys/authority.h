#pragma once
// A certificate authority for one cluster (X.509, RFC 5280; P-256 keys). Certificates and keys are
// passed as PEM text. This code accesses no files and reads no clock.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

struct x509_st;

namespace cairn::keys {

/// In seconds since the Unix epoch.
struct Validity {
  std::int64_t not_before = 0;
  std::int64_t not_after = 0;
};

/// The contents of a certificate.
struct Subject {
  std::string name;  ///< The common name: 1 to 64 bytes.
  /// DNS names and IP addresses of a server certificate; empty for a client certificate.
  std::vector<std::string> hosts = {};
  Validity validity = {};
};

struct CertifiedKey {
  std::string certificate;
  std::string key;  ///< The private key.
};

/// Returns the host as Authority::Verify reports it: a canonical IP address or a lower-case name.
[[nodiscard]] std::string NormalizeCertificateHost(const std::string& host);
/// Returns the DNS names and IP addresses for which an OpenSSL certificate is valid.
[[nodiscard]] std::vector<std::string> CertificateHosts(const x509_st* certificate);

struct CertificateIdentity {
  std::optional<std::string> common_name;  ///< Any bytes; set only if there is exactly one.
  Hash key_hash;                           ///< SHA-256 of the DER SubjectPublicKeyInfo.
};
[[nodiscard]] CertificateIdentity IdentityOf(const x509_st* certificate);
/// Reads the certificates in the PEM text, without those that have issued their predecessor.
/// Returns kUsage if there is none, or if one is damaged.
[[nodiscard]] Result<std::vector<CertificateIdentity>> ReadIdentities(const std::string& pem);

class Authority {
 public:
  /// Generates the key and the self-signed certificate of a new authority.
  [[nodiscard]] static CertifiedKey Create(const std::string& name, Validity validity);
  /// Loads the first certificate in the text, and its key. Returns kUsage if either is unreadable,
  /// if the certificate is not a CA certificate, or if the key does not match.
  [[nodiscard]] static Result<Authority> Open(const CertifiedKey& pem);

  [[nodiscard]] Validity validity() const;
  /// Generates a key and signs a certificate for it.
  [[nodiscard]] CertifiedKey Issue(const Subject& subject) const;
  /// Returns the subject of the first certificate in the text, or nullopt unless this authority
  /// signed it. Does not check expiry.
  [[nodiscard]] std::optional<Subject> Verify(const std::string& certificate) const;
  /// Signs a new certificate for the key of `certificate`. Requires: Verify accepts `certificate`.
  [[nodiscard]] std::string Renew(const std::string& certificate, const Subject& subject) const;

 private:
  struct Signer;
  explicit Authority(std::shared_ptr<const Signer> signer);

  std::shared_ptr<const Signer> signer_;
};

}  // namespace cairn::keys
