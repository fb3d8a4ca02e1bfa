#pragma once
// Holds the TLS identity of a node's HTTP ports, reloads it when its files are renewed, and warns
// before a certificate expires.
//
// The files are polled on another thread, so a slow file system does not delay the loop. A change
// takes effect once two polls in a row have seen it, so half-copied files are never used.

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

class CertificateMonitor {
 public:
  /// Loads the node's files. Does nothing unless the node serves a port with TLS.
  explicit CertificateMonitor(const config::NodeAddress& node);

  [[nodiscard]] bool has_tls() const { return files_.enabled(); }
  /// Returns null if the files have never been usable. Thread-safe.
  [[nodiscard]] net::http::TlsIdentity identity() const;

  /// Switches to `files`. Returns kUsage and changes nothing if they are unusable, or if clients
  /// would reject them.
  [[nodiscard]] Status Reload(const keys::TlsFiles& files);
  /// Applies renewed files, logs new warnings and sets the gauges. Call it about once a second.
  void Poll(Metrics* metrics);
  /// Returns the current warnings, for the status report.
  [[nodiscard]] std::vector<std::string> Notes() const;

 private:
  struct PollResult {
    std::string stamp;                          // Changes whenever the files change.
    net::http::TlsIdentity identity = nullptr;  // Set if the files are accepted.
    std::string problem = {};                   // Set if the files are rejected.
  };

  void StartPoll();
  void Apply(PollResult result);

  const std::string host_;
  keys::TlsFiles files_;
  mutable std::mutex mutex_;  // Guards identity_.
  net::http::TlsIdentity identity_;
  std::string used_stamp_;  // Of the files that identity_ was loaded from.
  std::string seen_stamp_;  // As of the last poll.
  std::string problem_;     // Why the files on the disk are not in use.
  std::vector<std::string> logged_notes_;
  bool poll_is_stale_ = false;             // A reload has overtaken the running poll.
  std::optional<PollResult> poll_result_;  // Owned by poller_ while it is busy.
  system::Worker poller_;                  // Declared last, because its thread writes poll_result_.
};

}  // namespace cairn::node
