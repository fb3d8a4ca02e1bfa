#pragma once
// A running node: the event loop that passes messages, time and commands to the replica and lets
// the driver carry out what the replica wants. It runs in one thread and decides nothing about
// agreement.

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
#include "node/departure.h"
#include "node/door/native/client_door.h"
#include "node/driver.h"
#include "node/durable_state.h"
#include "node/faults/fault_commands.h"
#include "node/head_signer.h"
#include "node/health/monitors.h"
#include "node/http.h"
#include "node/observe/event_log.h"
#include "node/observe/metrics.h"
#include "node/observe/trace.h"
#include "node/service/service.h"
#include "node/settings.h"

namespace cairn::node {

class Node {
 public:
  /// Binds the ports. Errors: those of ConfirmJoinedKey, PeerNetwork::Open and ClientDoor::Open. If the
  /// port for HTTP is taken, the node works without it. `memory` must outlive the node.
  static Result<std::unique_ptr<Node>> Open(const config::Cluster& cluster, NodeId self,
                                            DurableState* memory,
                                            const Surroundings& surroundings = {});

  /// Runs one turn of the loop: waits (100 ms at most) for messages or for a byte on one of `fds`,
  /// takes all that wait, and commits their effects in one batch. Returns whether one of `fds` is readable.
  bool RunOnce(const std::vector<int>& fds);
  /// Set once the node can't go on in this process: a sentence that says why. RunOnce then does
  /// nothing more; the next start knows what to do (restart.h).
  [[nodiscard]] const std::optional<std::string>& must_restart() const {
    return monitors_.storage().must_restart();
  }
  /// Returns true if an injected fault has wiped the data directory.
  [[nodiscard]] bool is_wiped() const { return driver_.stops().wipe(); }
  /// Why the replica has stopped, if it has.
  [[nodiscard]] const auto& exit_reason() const { return replica_.exit_reason(); }
  /// Whether the reason for that is a new base, and no damage.
  [[nodiscard]] bool has_new_base() const {
    const auto& reason = replica_.exit_reason();
    return reason && reason->kind == replica::ExitReason::Kind::kInstalled;
  }

  /// Gives the watchers of the trace the last events. Requires: must_restart().
  void EndTrace() { service_.DeliverLastTrace(is_wiped() ? "wipe" : "restart"); }

  /// Begins to stop (departure.h). Call RunOnce until HasLeft.
  void Leave() { departure_.Begin(system::MonotonicNow()); }
  [[nodiscard]] bool HasLeft() const { return departure_.over() || driver_.stops().paused(); }

  /// Reads the other nodes, the keys, the clients, their rights and the certificate again. A client that is no
  /// longer in it is cut off at once. Returns a sentence that says what was done, which is also logged.
  /// Usage, and all the old ones stay, if a file is wrong or has changed in more than that.
  Result<api::FaultDone> Reload() { return settings_.Reload(); }

  // For the console and for client calls.
  [[nodiscard]] api::StatusReport Report() const;
  [[nodiscard]] std::vector<api::QueueEntry> Queue() const { return replica_.Queue(); }
  [[nodiscard]] const kv::StateMachine& machine() const { return *memory_->machine; }
  [[nodiscard]] const storage::Ledger& ledger() const { return *memory_->ledger; }
  [[nodiscard]] const config::Cluster& cluster() const { return settings_.cluster(); }
  [[nodiscard]] NodeId self() const { return self_; }
  [[nodiscard]] Trace& trace() { return trace_; }
  [[nodiscard]] FaultCommands& faults() { return faults_; }

 private:
  Node(const config::Cluster& cluster, NodeId self, DurableState* memory,
       std::unique_ptr<net::PeerNetwork> peers, std::unique_ptr<door::Door> door,
       std::shared_ptr<Metrics> metrics, std::shared_ptr<EtcdMetrics> of_etcd,
       std::shared_ptr<CertificateWatch> certificates, const Surroundings& surroundings);

  Service::Hooks ServiceHooks();
  Driver::Hooks DriverHooks();
  void OnCommit(const replica::LedgerWrite& write, Micros took);
  std::vector<replica::Outbound> OnFileEffects(replica::Effects* effects);

  /// `began`: the turn, by the thread's clock.
  void TakeMessages(Micros began);
  /// How long the loop may wait for events, in milliseconds.
  [[nodiscard]] int WaitMs() const;
  /// Replaces a turn while the node is paused.
  bool ListenOnly(const std::vector<int>& fds);
  /// Runs the replica's timers, and polls the parts of the node.
  void Tick();
  /// Once block 1 is durably known as decided, its hash identifies this cluster, on the wire and in
  /// the data directory. From then on the directory is that of a member.
  void LearnIdentity();
  /// Ends the process if the chain shows another cluster key than the node has joined by.
  void CheckClusterKey();
  /// Once a tick: updates the metrics.
  void Measure(const api::ReplicaStatus& status);
  void AddNotes(api::StatusReport* report) const;

  NodeId self_;
  DurableState* memory_;
  std::shared_ptr<Metrics> metrics_;  // also that of the threads which render them
  std::shared_ptr<EtcdMetrics> of_etcd_;
  Micros measured_at_ = 0;
  std::unique_ptr<net::PeerNetwork> peers_;
  std::unique_ptr<door::Door> door_;
  Micros last_turn_;      // by the machine's clock
  Micros replica_now_;    // by the replica's clock, which skips time when this process was held up
  Micros last_tick_ = 0;  // by the replica's clock
  const Micros began_ = last_turn_;
  replica::Replica replica_;
  Trace trace_;
  std::optional<Hash> formed_;  // the hash of block 1, once it is decided
  Slot dismissed_at_ = 0;       // the slot of its removal, by the last notice of a member
  bool key_checked_ = false;
  Settings settings_;
  Monitors monitors_;
  HeadSigner signer_;
  Checkpointer checkpointer_;
  Service service_;
  Driver driver_;
  FaultCommands faults_{self_, &settings_, peers_.get(), &driver_.stops(), &trace_};
  EventLog events_;
  Departure departure_{&replica_, &service_};
  NodeId ticked_leader_ = 0;  // the leader at the last tick
  Micros longest_turn_ = 0;   // in processor time
};

}  // namespace cairn::node
