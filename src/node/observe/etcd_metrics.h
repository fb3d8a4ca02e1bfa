#pragma once
// The series of a node that etcd's dashboard and alert rules read, but for those of calls
// (node/door/etcd/call_counts.h). Many are figures of metrics.h under another name; this class keeps the others.
// As there, the loop writes and any thread may read.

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
  /// What the report of a node does not say.
  struct Beside {
    std::size_t open_writes = 0;
    std::uint64_t free = 0;  ///< Bytes on the disk.
    std::uint64_t kept = 0;  ///< Those of them that the node keeps for its next checkpoint.
    Revision revision = 0;
    Revision compacted = 0;
    Revision pruned = 0;  ///< Of the store at the newest agreed checkpoint.
    std::uint64_t keys = 0;
  };
  /// The number by which clients of etcd know a member (node/door/etcd/port.h).
  using MemberId = std::function<std::uint64_t(NodeId node, Slot admitted)>;

  EtcdMetrics(std::shared_ptr<const Metrics> own, MemberId member_id)
      : own_(std::move(own)), member_id_(std::move(member_id)) {}

  // The loop's.
  void Set(const api::StatusReport& report, const Beside& beside);
  /// Takes the counts of applied operations.
  void Set(const kv::StateMachine& machine);
  void Set(NodeId peer, const net::PeerTraffic& traffic);
  /// A heartbeat has come, which may echo one of this node. `began`: this life of the node. Both times are
  /// by the replica's clock.
  void Heard(NodeId peer, const paxos::Heartbeat& beat, Micros began, Micros now);
  /// Decided blocks were applied to the state.
  void Applied(Micros took) { applies_.Note(took); }

  /// The size at which the node's data would leave no room for new blocks, in bytes.
  [[nodiscard]] std::uint64_t quota() const { return quota_; }
  /// In Prometheus' text format.
  [[nodiscard]] std::string Text() const;

 private:
  static constexpr std::uint64_t kFirstMicros = 16;
  using Number = std::atomic<std::uint64_t>;
  struct Peer {
    Number id = 0;  // 0: it has no series
    std::atomic<bool> up = false;
    Number sent = 0;
    Number received = 0;
    Number unsent = 0;
    text::Distribution round_trips{kFirstMicros, kSecond};
    Micros last_beat = 0;  // the loop's
  };

  /// In seconds since 1970.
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
