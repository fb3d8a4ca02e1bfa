#pragma once
// Gives a cluster with keys an authority, and certificates for its nodes and for clients.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "api/permission.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::config {

inline constexpr int kUsualCertificateDays = 825;  ///< The longest that Apple's systems accept.
inline constexpr int kAuthorityDays = 3650;

struct CertificateOrder {
  std::vector<std::string> clients = {};
  std::string role = {};  ///< Of those clients; empty: that of their tables, or writer.
  std::vector<std::string> hosts = {};  ///< More names and addresses of all nodes.
  int days = kUsualCertificateDays;     ///< 1 to kAuthorityDays.
  bool renew = false;                   ///< Also the certificates that have time left.
  api::Caller limits = {};              ///< Holds the lists of prefixes of those clients.
};

/// Paths are absolute.
struct GivenCertificate {
  enum class State : std::uint8_t {
    kNew,
    kRenewed,
    kKept,
    kForeign,  ///< The node has a certificate from elsewhere, which stays. `until` is 0.
  };
  std::string certificate;
  std::string key;
  State state = State::kKept;
  std::int64_t until = 0;  ///< Seconds since the Unix epoch.
};

struct GivenCertificates {
  std::string authority;  ///< Its certificate.
  std::string authority_key;
  bool is_new_authority = false;
  bool edited_file = false;
  std::map<NodeId, GivenCertificate> nodes;
  /// Those of the order, and the others that have a table and a certificate in the folder.
  std::map<std::string, GivenCertificate> clients;
};

/// Writes what is missing into the folder certs/ beside the cluster file: ca, nodeN and CLIENT, each as
/// .pem and .key. Enters http_client_ca, the nodes' http_cert and http_key, and the clients' tables into
/// the cluster file if they are missing. Renews a certificate that has less than a third of its time
/// left, or lacks a host. It never overwrites a key or the authority.
///
/// Usage, and nothing has changed, if the cluster has no keys or another authority, or if a file in the
/// folder is in the way.
[[nodiscard]] Result<GivenCertificates> GiveCertificates(const std::string& cluster_file,
                                                         const CertificateOrder& order);

}  // namespace cairn::config
