#pragma once
// Owns the monitors of a running node's storage, clock, certificates and peer links. They log
// warnings, and supply notes for the status report and values for the metrics.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/peers/peer_network.h"
#include "node/health/certificate_monitor.h"
#include "node/health/clock_monitor.h"
#include "node/health/one_way_link_monitor.h"
#include "node/health/peer_monitor.h"
#include "node/health/storage_monitor.h"
#include "node/settings.h"

namespace cairn::node {

class Monitors {
 public:
  /// The raw pointers are not owned. `keeps_reserve` is passed to StorageMonitor.
  Monitors(replica::Replica* replica, DurableState* durable, const net::PeerNetwork* peers,
           const Settings* settings, std::shared_ptr<CertificateMonitor> certificates,
           bool keeps_reserve)
      : self_(durable->directory.identity().node),
        replica_(replica),
        peers_(peers),
        settings_(settings),
        certificates_(std::move(certificates)),
        storage_(replica, durable, keeps_reserve) {}

  /// Logs a warning if this node's clock or the block times are wrong. `now` is monotonic.
  void PollClock(const api::ReplicaStatus& status, Micros now);
  /// Logs silent peers and one-way links, except for the peers in `ignored`. Reports no silence
  /// until the cluster has formed. `now` is on the replica's clock.
  void PollLinks(bool is_formed, const std::vector<NodeId>& ignored, Micros now);

  void AddLinkNotes(std::vector<std::string>* notes) const;
  /// Appends the current warnings about the certificates, the disk and the clock.
  void AddHostNotes(std::vector<std::string>* notes) const;
  /// Sets the metrics of the disk and the scrub.
  void SetMetrics(Metrics* metrics);

  [[nodiscard]] CertificateMonitor& certificates() { return *certificates_; }
  [[nodiscard]] StorageMonitor& storage() { return storage_; }
  [[nodiscard]] const StorageMonitor& storage() const { return storage_; }

 private:
  [[nodiscard]] std::string DescribeOneWayLink(NodeId node) const;

  NodeId self_;
  replica::Replica* replica_;
  const net::PeerNetwork* peers_;
  const Settings* settings_;
  std::shared_ptr<CertificateMonitor> certificates_;  // Shared with the threads of the HTTP ports.
  StorageMonitor storage_;
  ClockMonitor clock_;
  PeerMonitor silence_;
  OneWayLinkMonitor one_way_{self_};
  std::uint64_t scrub_passes_ = 0;  // At the last SetMetrics.
};

}  // namespace cairn::node
