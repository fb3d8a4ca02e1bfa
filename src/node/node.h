#pragma once
// The event loop of a running node. It passes messages, time and client calls to the replica, and
// has the Driver carry out the replica's effects. It is single-threaded and has no consensus logic.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "config/cluster.h"
#include "core/replica/replica.h"
#include "net/peers/peer_network.h"
#include "node/checkpoints/checkpointer.h"
#include "node/driver.h"
#include "node/durable_state.h"
#include "node/faults/fault_commands.h"
#include "node/graceful_shutdown.h"
#include "node/head_signer.h"
#include "node/health/monitors.h"
#include "node/http_ports.h"
#include "node/node_options.h"
#include "node/observe/event_log.h"
#include "node/observe/metrics.h"
#include "node/observe/trace.h"
#include "node/ports/native/native_port.h"
#include "node/service/service.h"
#include "node/settings.h"

namespace cairn::node {

class Node {
 public:
  /// Binds the ports. Returns the errors of ConfirmJoinedKey, PeerNetwork::Open and
  /// NativePort::Open. If the HTTP port is in use, the node runs without it and reports that in its
  /// status. `durable` must outlive the node.
  static Result<std::unique_ptr<Node>> Open(const config::Cluster& cluster, NodeId self,
                                            DurableState* durable,
                                            const NodeOptions& node_options = {});

  /// Runs one turn: waits up to 100 ms for messages or for input on `fds`, handles the pending
  /// messages, and commits their effects in one batch. Returns true if one of `fds` is readable.
  bool RunOnce(const std::vector<int>& fds);
  /// Returns the reason if the process must restart (node/start/restart.h). RunOnce then does
  /// nothing, and the next start handles the problem.
  [[nodiscard]] const std::optional<std::string>& restart_reason() const {
    return monitors_.storage().restart_reason();
  }
  /// Returns true if an injected fault has wiped the data directory.
  [[nodiscard]] bool is_wiped() const { return driver_.stops().wipe_requested(); }
  /// Returns true if the restart is for lost files (storage/files/tracked_files.h).
  [[nodiscard]] bool has_lost_files() const { return replica_.has_stopped_voting(); }
  /// Returns why the replica has stopped, if it has.
  [[nodiscard]] const auto& exit_reason() const { return replica_.exit_reason(); }
  /// Returns true if the replica has stopped to install a new base, and not because of damage.
  [[nodiscard]] bool has_new_base() const {
    const auto& reason = replica_.exit_reason();
    return reason && reason->kind == replica::ExitReason::Kind::kInstalled;
  }

  /// See Service::DeliverLastReplies. Requires: the node runs no further turn.
  void DeliverLastReplies(const char* when) { service_.DeliverLastReplies(when); }

  /// Starts a graceful shutdown. Keep calling RunOnce until IsShutdownDone.
  void BeginShutdown() { shutdown_.Begin(system::MonotonicNow()); }
  [[nodiscard]] bool IsShutdownDone() const {
    return shutdown_.is_done() || driver_.stops().paused();
  }

  /// Rereads the peers, keys, clients, permissions and TLS files, and logs and returns a summary. A
  /// client that is no longer listed is disconnected at once. Returns kUsage and keeps the old
  /// settings if a file is invalid or has a change that needs a restart.
  Result<api::FaultDone> Reload() { return settings_.Reload(); }

  // For the console and for client calls.
  [[nodiscard]] api::StatusReport Report() const;
  [[nodiscard]] std::vector<api::QueueEntry> Queue() const { return replica_.Queue(); }
  [[nodiscard]] const kv::StateMachine& machine() const { return *durable_->machine; }
  [[nodiscard]] const storage::Ledger& ledger() const { return *durable_->ledger; }
  [[nodiscard]] const config::Cluster& cluster() const { return settings_.cluster(); }
  [[nodiscard]] NodeId self() const { return self_; }
  [[nodiscard]] Trace& trace() { return trace_; }
  [[nodiscard]] FaultCommands& faults() { return faults_; }

 private:
  Node(const config::Cluster& cluster, NodeId self, DurableState* durable,
       std::unique_ptr<net::PeerNetwork> peers, std::unique_ptr<ports::ClientPort> port,
       std::shared_ptr<Metrics> metrics, std::shared_ptr<EtcdMetrics> etcd_metrics,
       std::shared_ptr<CertificateMonitor> certificates, const NodeOptions& node_options);

  Service::Hooks ServiceHooks();
  Driver::Hooks DriverHooks();
  void OnCommit(const replica::LedgerWrite& write, Micros took);
  std::vector<replica::Outbound> OnFileEffects(replica::Effects* effects);

  /// `began` is the thread's CPU time at the start of the turn.
  void ReceiveMessages(Micros began);
  /// Returns how long the loop may wait for events, in milliseconds.
  [[nodiscard]] int WaitMs() const;
  bool RunPausedTurn(const std::vector<int>& fds);
  /// Runs the replica's timers and polls the node's components.
  void Tick();
  /// Once block 1 is durably decided, records its hash as the cluster's identity, for the network
  /// and in the data directory. This marks the directory as a member's.
  void RecordClusterIdentity();
  /// Exits the process if the chain's cluster key differs from the key that the node joined with.
  void CheckClusterKey();
  /// Counts elections in each tick, and updates the other metrics once a second.
  void UpdateMetrics(const api::ReplicaStatus& status);
  void AddNotes(api::StatusReport* report) const;

  NodeId self_;
  DurableState* durable_;
  std::shared_ptr<Metrics> metrics_;  // Shared with the threads that render them.
  std::shared_ptr<EtcdMetrics> etcd_metrics_;
  Micros metrics_updated_at_ = 0;
  std::unique_ptr<net::PeerNetwork> peers_;
  std::unique_ptr<ports::ClientPort> port_;
  Micros last_turn_;      // On the monotonic clock.
  Micros replica_now_;    // The replica's clock, which skips stalls of this process.
  Micros last_tick_ = 0;  // On the replica's clock.
  const Micros start_time_ = last_turn_;
  replica::Replica replica_;
  Trace trace_;
  std::optional<Hash> formed_;  // The hash of block 1, once it is decided.
  Slot removal_slot_ = 0;       // From the last removal notice that a member sent.
  bool key_checked_ = false;
  Settings settings_;
  Monitors monitors_;
  HeadSigner signer_;
  Checkpointer checkpointer_;
  Service service_;
  Driver driver_;
  FaultCommands faults_{self_, &settings_, peers_.get(), &driver_.stops(), &trace_};
  EventLog events_;
  GracefulShutdown shutdown_{&replica_, &service_};
  NodeId last_tick_leader_ = 0;
  Micros longest_turn_ = 0;  // In CPU time.
};

}  // namespace cairn::node
