#pragma once
// The metrics that etcd's dashboard and alert rules read, except those about gRPC calls
// (node/ports/etcd/call_metrics.h). Many are values of metrics.h under etcd's names; this class
// stores the rest. The event loop writes, and any thread may read.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/status_report.h"
#include "base/text/prometheus.h"
#include "core/kv/state_machine.h"
#include "core/paxos/message.h"
#include "net/peers/peer_network.h"
#include "node/observe/metrics.h"

namespace cairn::node {

class EtcdMetrics {
 public:
  /// The inputs that the status report lacks.
  struct Extras {
    std::size_t open_writes = 0;
    std::uint64_t free_bytes = 0;     ///< On the disk.
    std::uint64_t extra_reserve = 0;  ///< Checkpointer::ExtraReserve.
    Revision revision = 0;
    Revision compacted = 0;
    Revision pruned = 0;  ///< The revision at the newest agreed checkpoint.
    std::uint64_t keys = 0;
  };
  /// Returns the ID by which etcd clients know a member (node/ports/etcd/port_state.h).
  using MemberId = std::function<std::uint64_t(NodeId node, Slot admitted)>;

  EtcdMetrics(std::shared_ptr<const Metrics> native_metrics, MemberId member_id)
      : native_metrics_(std::move(native_metrics)), member_id_(std::move(member_id)) {}

  // Only the event loop may call these setters.
  void Set(const api::StatusReport& report, const Extras& extras);
  /// Copies the counts of applied operations.
  void Set(const kv::StateMachine& machine);
  void Set(NodeId peer, const net::PeerTraffic& traffic);
  /// Records a round trip if the heartbeat echoes one that this node has sent since `began`, the
  /// start of this process. Both times are on the replica's clock.
  void OnHeartbeat(NodeId peer, const paxos::Heartbeat& beat, Micros began, Micros now);
  void RecordApply(Micros took) { apply_times_.Record(took); }

  /// Returns the data size in bytes at which the node would stop accepting new blocks.
  [[nodiscard]] std::uint64_t quota() const { return quota_; }
  /// Returns the metrics in Prometheus' text format.
  [[nodiscard]] std::string Text() const;

 private:
  static constexpr std::uint64_t kFirstBucketMicros = 16;
  using AtomicValue = std::atomic<std::uint64_t>;
  struct Peer {
    AtomicValue id = 0;  // 0 if the peer has no series.
    std::atomic<bool> up = false;
    AtomicValue sent = 0;
    AtomicValue received = 0;
    AtomicValue unsent = 0;
    text::Histogram round_trips{kFirstBucketMicros, kSecond};
    Micros last_beat = 0;  // Used only by the event loop.
  };

  /// Returns seconds since 1970.
  static double ProcessStartTime();
  void AddServerMetrics(text::PrometheusWriter* out) const;
  void AddPeerMetrics(text::PrometheusWriter* out) const;

  const std::shared_ptr<const Metrics> native_metrics_;
  const MemberId member_id_;
  AtomicValue id_ = 0;
  std::atomic<bool> is_learner_ = false;
  AtomicValue open_writes_ = 0;
  AtomicValue size_ = 0;
  AtomicValue size_in_use_ = 0;
  AtomicValue quota_ = 0;
  AtomicValue puts_ = 0;
  AtomicValue deletes_ = 0;
  AtomicValue transactions_ = 0;
  AtomicValue keys_ = 0;
  const double start_time_ = ProcessStartTime();
  text::Histogram apply_times_{kFirstBucketMicros, kSecond};
  std::array<Peer, kMaxNodes + 1> peers_{};
};

}  // namespace cairn::node
