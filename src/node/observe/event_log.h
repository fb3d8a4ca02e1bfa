#pragma once
// Logs a node's events: changes of the members, the cluster version and the leader, the steps of a
// restart, and rejected peers. EventLog's loggers compare each tick with the previous one.

#include <functional>

#include "core/replica/replica.h"
#include "net/peers/peer_network.h"
#include "node/observe/condition_logger.h"
#include "node/observe/member_logger.h"
#include "node/observe/recovery_report.h"
#include "node/observe/replica_event_logger.h"

namespace cairn::node {

class EventLog {
 public:
  using StatusCallback = std::function<void(const api::ReplicaStatus&)>;

  /// The pointers are not owned. `durable` must still have its recovered blocks. `on_status` gets
  /// the status in each Poll. All times are on the replica's clock.
  EventLog(const replica::Replica* replica, const DurableState* durable, StatusCallback on_status,
           Micros now);

  /// Call it after the replica has handled the message.
  void OnMessage(const replica::Inbound& inbound) { recovery_.OnMessage(inbound); }
  /// Logs what has changed since the last call. Call it once per tick.
  void Poll(const api::ReplicaStatus& status, Micros now);

 private:
  const replica::Replica* replica_;
  const DurableState* durable_;
  StatusCallback on_status_;
  ClusterVersion version_ = kNewestVersion;  // At the last poll with an applied block.
  MemberLogger members_;
  RecoveryReport recovery_;
  ConditionLogger condition_;
  ReplicaEventLogger replica_events_;
};

/// Logs the reason and advice for each peer whose messages the replica has begun to reject
/// (core/replica/fencing/rejection_log.h), and notifies replaced peers. Call it once per tick.
void ReportRejectedSenders(replica::Replica* replica, net::PeerNetwork* peers);

}  // namespace cairn::node
