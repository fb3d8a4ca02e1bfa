#pragma once
// Connects the node's client ports to the engine (core/engine/calls.h). It checks each call's
// permission, and serves the calls that need the process or its files: status, faults, trace,
// chain, proofs and backups.

#include <functional>
#include <string>
#include <vector>

#include "api/call.h"
#include "config/cluster.h"
#include "core/engine/calls.h"
#include "core/replica/replica.h"
#include "node/durable_state.h"
#include "node/environment.h"
#include "node/observe/metrics.h"
#include "node/observe/trace.h"
#include "node/ports/client_port.h"
#include "node/service/access_control.h"
#include "node/service/backup_service.h"
#include "node/service/node_facts_tracker.h"
#include "node/service/proof_service.h"

namespace cairn::node {

class Service {
 public:
  /// Callbacks into the Node.
  struct Hooks {
    std::function<api::StatusReport()> report;
    /// Injects a fault, and returns a description of what was done.
    std::function<Result<std::string>(const api::FaultCall&)> fault;
    std::function<Result<api::FaultDone>()> reload;
    /// Called with the latency of each request that the replica has answered.
    std::function<void(RequestKind, Code, Micros)> on_answer = [](RequestKind, Code, Micros) {};
  };
  /// The pointers are not owned, and must outlive this object.
  Service(ports::ClientPort* port, replica::Replica* replica, const DurableState* durable,
          Trace* trace, std::string cluster_name, Hooks hooks);

  /// Handles up to `max_calls` pending calls, until the time is up.
  void HandleCalls(int max_calls, const std::function<bool()>& time_is_up);
  /// Handles only calls about the node itself: Hello, status, faults and trace. Queues all others
  /// for the next HandleCalls.
  void HandleCallsWhilePaused(int max_calls);
  /// Gives clients up to a second to fetch the last events of the trace, and to read the reply to a
  /// fault that ends the process. Drops all other calls. `when` is as in api::TracePart::crash.
  /// Requires: the process exits next.
  void DeliverLastReplies(const char* when);
  /// Answers deferred calls from durable data, as far as time and reply buffers allow, and sends
  /// all replies. Call it at the end of each turn.
  void EndTurn();
  /// Returns true while a call is waiting for a signed head or for the backup throttle.
  [[nodiscard]] bool NeedsTicks() const {
    return proofs_.has_pending() || backup_throttle_.has_postponed();
  }
  /// Makes the ports redirect their clients to other nodes. Open calls continue.
  void BeginShutdown() { is_shutting_down_ = true; }
  /// Returns true if a call other than a watch has no reply yet, or a port has an unsent reply.
  [[nodiscard]] bool HasOpenCalls() const;
  /// Passes the replica's answer to its client.
  void Answer(replica::LocalAnswer answer);
  /// Returns the number of calls that were denied for lack of permission.
  [[nodiscard]] std::uint64_t denied() const { return access_.denied(); }
  [[nodiscard]] engine::Calls& calls() { return calls_; }
  [[nodiscard]] const engine::Calls& calls() const { return calls_; }
  [[nodiscard]] const DiskStorage& disk() const { return storage_; }
  [[nodiscard]] const BackupService& backups() const { return backups_; }

 private:
  /// Sends the node's facts to the ports if they have changed.
  void PublishFacts(Micros now);
  void Handle(engine::InboundCall&& call);
  void DeliverLastTrace(const char* when);
  std::size_t ServeFault(const engine::InboundCall& call);
  std::size_t ServeDeferred(engine::InboundCall& call);
  std::size_t ServeBackup(engine::InboundCall& call);
  [[nodiscard]] api::ReplyBody Serve(const api::Hello& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::StatusCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::ChainCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::ReloadCall& call) const;
  [[nodiscard]] const storage::Identity& identity() const { return durable_->directory.identity(); }
  [[nodiscard]] const kv::StateMachine& machine() const { return *durable_->machine; }
  [[nodiscard]] const storage::Ledger& ledger() const { return *durable_->ledger; }

  ports::ClientPort* port_;
  replica::Replica* replica_;
  const DurableState* durable_;
  Trace* trace_;
  std::string cluster_name_;
  Hooks hooks_;
  /// Calls that arrived during a pause. The ports limit the open calls of each client.
  std::vector<engine::InboundCall> paused_calls_;
  /// The client of the last fault that ends the process, and its deadline for reading the reply.
  engine::ReturnAddress fatal_fault_client_;
  Micros fatal_fault_deadline_ = 0;
  NodeFactsTracker facts_;
  bool is_shutting_down_ = false;
  AccessControl access_;
  SystemClock clock_;
  DiskStorage storage_;
  engine::Environment env_;
  engine::Calls calls_;
  ProofService proofs_;
  BackupService backups_;
  BackupThrottle backup_throttle_;
};

}  // namespace cairn::node
