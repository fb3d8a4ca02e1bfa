#pragma once
// The metrics that etcd's dashboard and alert rules read, except those about gRPC calls
// (node/door/etcd/call_counts.h). Many are values of metrics.h under etcd's names; this class
// stores the rest. The event loop writes, and any thread may read.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/status_report.h"
#include "base/text/exposition.h"
#include "core/kv/state_machine.h"
#include "core/paxos/message.h"
#include "net/peers/peer_network.h"
#include "node/observe/metrics.h"

namespace cairn::node {

class EtcdMetrics {
 public:
  /// The inputs that the status report lacks.
  struct Beside {
    std::size_t open_writes = 0;
    std::uint64_t free = 0;  ///< On the disk.
    std::uint64_t kept = 0;  ///< Checkpointer::ExtraReserve.
    Revision revision = 0;
    Revision compacted = 0;
    Revision pruned = 0;  ///< The revision at the newest agreed checkpoint.
    std::uint64_t keys = 0;
  };
  /// Returns the ID by which etcd clients know a member (node/door/etcd/port.h).
  using MemberId = std::function<std::uint64_t(NodeId node, Slot admitted)>;

  EtcdMetrics(std::shared_ptr<const Metrics> own, MemberId member_id)
      : own_(std::move(own)), member_id_(std::move(member_id)) {}

  // Only the event loop may call these setters.
  void Set(const api::StatusReport& report, const Beside& beside);
  /// Copies the counts of applied operations.
  void Set(const kv::StateMachine& machine);
  void Set(NodeId peer, const net::PeerTraffic& traffic);
  /// Records a round trip if the heartbeat echoes one that this node has sent since `began`, the
  /// start of this process. Both times are on the replica's clock.
  void Heard(NodeId peer, const paxos::Heartbeat& beat, Micros began, Micros now);
  void Applied(Micros took) { applies_.Note(took); }

  /// Returns the data size in bytes at which the node would stop accepting new blocks.
  [[nodiscard]] std::uint64_t quota() const { return quota_; }
  /// Returns the metrics in Prometheus' text format.
  [[nodiscard]] std::string Text() const;

 private:
  static constexpr std::uint64_t kFirstMicros = 16;
  using Number = std::atomic<std::uint64_t>;
  struct Peer {
    Number id = 0;  // 0 if the peer has no series.
    std::atomic<bool> up = false;
    Number sent = 0;
    Number received = 0;
    Number unsent = 0;
    text::Distribution round_trips{kFirstMicros, kSecond};
    Micros last_beat = 0;  // Used only by the event loop.
  };

  /// Returns seconds since 1970.
  static double ProcessStartTime();
  void AddServer(text::Exposition* all) const;
  void AddPeers(text::Exposition* all) const;

  const std::shared_ptr<const Metrics> own_;
  const MemberId member_id_;
  Number id_ = 0;
  std::atomic<bool> is_learner_ = false;
  Number open_writes_ = 0;
  Number size_ = 0;
  Number size_in_use_ = 0;
  Number quota_ = 0;
  Number puts_ = 0;
  Number deletes_ = 0;
  Number transactions_ = 0;
  Number keys_ = 0;
  const double start_time_ = ProcessStartTime();
  text::Distribution applies_{kFirstMicros, kSecond};
  std::array<Peer, kMaxNodes + 1> peers_{};
};

}  // namespace cairn::node
