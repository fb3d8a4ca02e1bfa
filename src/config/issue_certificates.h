#pragma once
// Creates a certificate authority for a cluster with keys, and issues node and client certificates.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "api/caller.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/authority.h"
#include "config/cluster.h"

namespace cairn::config {

inline constexpr int kDefaultCertificateDays = 825;  ///< The maximum that Apple's systems accept.
inline constexpr int kAuthorityDays = 3650;

struct CertificateOptions {
  std::vector<std::string> clients = {};
  std::string role = {};  ///< For `clients`; empty keeps their role, or means writer if new.
  std::vector<std::string> hosts = {};  ///< Extra names and addresses for every node.
  int days = kDefaultCertificateDays;   ///< 1 to kAuthorityDays.
  bool renew = false;                   ///< Renews certificates even if they have time left.
  api::FileClient access = {};          ///< Holds the prefix lists for `clients`.
};

/// Paths are absolute.
struct IssuedCertificate {
  enum class State : std::uint8_t {
    kNew,
    kRenewed,
    kKept,
    kExternal,   ///< Issued by another authority and left alone. `expires_at` is 0.
    kWithdrawn,  ///< The client's pins refuse it, so it is left alone. `expires_at` is 0.
  };
  std::string certificate;
  std::string key;
  State state = State::kKept;
  std::int64_t expires_at = 0;  ///< Seconds since the Unix epoch.
};

struct IssueResult {
  std::string authority;  ///< The path of the authority's certificate.
  std::string authority_key;
  bool is_new_authority = false;
  bool edited_file = false;
  std::map<NodeId, IssuedCertificate> nodes;
  /// The requested clients, and all others that have a table and a certificate in certs/.
  std::map<std::string, IssuedCertificate> clients;
};

/// Creates the missing .pem and .key files for ca, nodeN and each client in certs/ beside the
/// cluster file. Adds any missing http_client_ca, http_cert, http_key and client tables to the
/// cluster file. Renews certificates that lack a host or have less than a third of their lifetime
/// left. Pins each new key of a client. Never overwrites a key or the authority.
///
/// Returns kUsage and changes nothing if the cluster has no keys, uses another authority, or has a
/// conflicting file in certs/.
[[nodiscard]] Result<IssueResult> IssueCertificates(const std::string& cluster_file,
                                                    const CertificateOptions& options);

/// Signs a certificate for a new key with the authority in certs/, and writes no file.
[[nodiscard]] Result<keys::CertifiedKey> IssueUserCertificate(const Cluster& cluster,
                                                              const std::string& name);

}  // namespace cairn::config
