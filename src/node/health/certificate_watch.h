#pragma once
// Holds the TLS identity of a node's HTTP ports, replaces it when its files are renewed, and warns before
// a certificate expires.
//
// The files are polled on another thread, so a slow file system does not delay the loop. A change
// counts once two polls in a row have seen it, which keeps a half-copied set of files out of use.

#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/keys/tls_files.h"
#include "base/system/worker.h"
#include "config/cluster.h"
#include "net/http/tls.h"
#include "node/observe/metrics.h"

namespace cairn::node {

class CertificateWatch {
 public:
  /// Loads the node's files. Does nothing unless the node serves a port with TLS.
  explicit CertificateWatch(const config::NodeAddress& node);

  [[nodiscard]] bool has_tls() const { return files_.any(); }
  /// Null while the files have never been usable. Any thread may call it.
  [[nodiscard]] net::http::TlsIdentity identity() const;

  /// Uses these files from now on. Returns kUsage, and changes nothing, if they are unusable or if clients
  /// would reject them.
  [[nodiscard]] Status Reload(const keys::TlsFiles& files);
  /// Applies renewed files, logs new warnings, and sets the gauges. Call it about once a second.
  void Poll(Metrics* metrics);
  /// Returns the current warnings, for the status.
  [[nodiscard]] std::vector<std::string> Notes() const;

 private:
  /// The result of one poll.
  struct Finding {
    std::string stamp;                          // of the files
    net::http::TlsIdentity identity = nullptr;  // set if they are to be used
    std::string problem = {};                   // set if they are rejected
  };

  void StartPoll();
  void Apply(Finding finding);

  const std::string host_;
  keys::TlsFiles files_;
  mutable std::mutex mutex_;  // for the identity
  net::http::TlsIdentity identity_;
  std::string used_;     // the stamp of the identity's files
  std::string seen_;     // the stamp at the last poll
  std::string problem_;  // why the files on the disk are not in use
  std::vector<std::string> logged_;
  bool poll_is_stale_ = false;      // A reload has overtaken the running poll.
  std::optional<Finding> finding_;  // Belongs to the poller while that is busy.
  system::Worker poller_;           // Declared last: it writes finding_.
};

}  // namespace cairn::node
