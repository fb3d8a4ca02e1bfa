#pragma once
// Owns the monitors of a running node: of its disk, its clock, its certificates and its links to
// the peers. They log warnings, and supply notes for the status and values for the metrics.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/peers/peer_network.h"
#include "node/health/certificate_watch.h"
#include "node/health/clock_watch.h"
#include "node/health/memory_watch.h"
#include "node/health/one_way_watch.h"
#include "node/health/peer_watch.h"
#include "node/settings.h"

namespace cairn::node {

class Monitors {
 public:
  /// The raw pointers are not owned. `keeps_reserve` is passed to MemoryWatch.
  Monitors(replica::Replica* replica, DurableState* durable, const net::PeerNetwork* peers,
           const Settings* settings, std::shared_ptr<CertificateWatch> certificates,
           bool keeps_reserve)
      : self_(durable->directory.identity().node),
        replica_(replica),
        peers_(peers),
        settings_(settings),
        certificates_(std::move(certificates)),
        storage_(replica, durable, keeps_reserve) {}

  /// Logs a warning if this node's clock or the block times are wrong. `now` is monotonic.
  void PollClock(const api::ReplicaStatus& status, Micros now);
  /// Logs the peers that have become silent and the links that work one way. It ignores the peers
  /// in `left_out`, and reports no silence until the cluster has formed. `now` is the replica's time.
  void PollLinks(bool is_formed, const std::vector<NodeId>& left_out, Micros now);

  /// Appends a note for each link that works one way.
  void AddLinkNotes(std::vector<std::string>* notes) const;
  /// Appends the warnings about the certificates, the disk and the clock.
  void AddHostNotes(std::vector<std::string>* notes) const;
  /// Sets the metrics of the disk and the scrub.
  void SetMetrics(Metrics* metrics);

  [[nodiscard]] CertificateWatch& certificates() { return *certificates_; }
  [[nodiscard]] MemoryWatch& storage() { return storage_; }
  [[nodiscard]] const MemoryWatch& storage() const { return storage_; }

 private:
  [[nodiscard]] std::string DescribeOneWayLink(NodeId node) const;

  NodeId self_;
  replica::Replica* replica_;
  const net::PeerNetwork* peers_;
  const Settings* settings_;
  std::shared_ptr<CertificateWatch> certificates_;  // Shared with the threads of the HTTP ports.
  MemoryWatch storage_;
  ClockWatch clock_;
  PeerWatch silence_;
  OneWayWatch one_way_{self_};
  std::uint64_t scrub_passes_ = 0;  // At the last SetMetrics.
};

}  // namespace cairn::node
