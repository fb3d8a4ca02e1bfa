#pragma once
// Connects the node's doors to the engine (core/engine/calls.h). It checks each call's permission, and serves the
// calls that need the process or its files: status, faults, trace, chain, proofs and backups.

#include <functional>
#include <string>
#include <vector>

#include "api/call.h"
#include "config/cluster.h"
#include "core/engine/calls.h"
#include "core/replica/replica.h"
#include "node/door/door.h"
#include "node/durable_state.h"
#include "node/environment.h"
#include "node/observe/metrics.h"
#include "node/observe/trace.h"
#include "node/service/access.h"
#include "node/service/backups.h"
#include "node/service/door_facts.h"
#include "node/service/proofs.h"

namespace cairn::node {

class Service {
 public:
  /// What only the node as a whole can do.
  struct Hooks {
    std::function<api::StatusReport()> report;
    /// Returns a sentence that says what was done.
    std::function<Result<std::string>(const api::FaultCall&)> fault;
    std::function<Result<api::FaultDone>()> reload;
    /// The replica has answered a request after this time.
    std::function<void(Asked, Code, Micros)> answered = [](Asked, Code, Micros) {};
  };
  /// Owns none of the pointers; what they point to must outlive this object.
  Service(door::Door* door, replica::Replica* replica, const DurableState* durable, Trace* trace,
          std::string cluster_name, Hooks hooks);

  /// Takes waiting calls, `most` at most, until the time is up.
  void TakeCalls(int most, const std::function<bool()>& time_is_up);
  /// Handles only calls about the node itself: Hello, status, faults and trace. Keeps all others until the
  /// next TakeCalls.
  void TakeCallsWhilePaused(int most);
  /// Answers calls for the trace and drops all others, until each watcher has fetched the last events. It
  /// takes at most a second. `when` is as in api::TracePart::crash. Requires: the process ends next.
  void DeliverLastTrace(const char* when);
  /// At the end of a turn: answers calls from durable data, as far as time and room for replies
  /// allow, and sends all replies.
  void AnswerQuestions();
  /// Whether a call waits for what the next ticks bring: heads, or time for a backup.
  [[nodiscard]] bool AwaitsTicks() const {
    return proofs_.waiting() || backup_pace_.has_postponed();
  }
  /// The node is about to stop: the doors send their clients elsewhere. Open calls go on.
  void Leave() { leaves_ = true; }
  /// Whether a call other than a watch has no reply yet, or a door has not sent one.
  [[nodiscard]] bool HasOpenCalls() const;
  /// Passes an answer of the replica on to its client.
  void Answer(replica::LocalAnswer answer);
  /// Calls that the key of their client does not allow.
  [[nodiscard]] std::uint64_t denied() const { return access_.denied(); }
  [[nodiscard]] engine::Calls& calls() { return calls_; }
  [[nodiscard]] const engine::Calls& calls() const { return calls_; }
  [[nodiscard]] const DiskStorage& disk() const { return storage_; }
  [[nodiscard]] const Backups& backups() const { return backups_; }

 private:
  /// Tells the door what has changed since the last call.
  void TellFacts(Micros now);
  void Handle(engine::InboundCall&& call);
  std::size_t ServeOwed(engine::InboundCall& call);
  std::size_t ServeBackup(engine::InboundCall& call);
  [[nodiscard]] api::ReplyBody Serve(const api::Hello& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::StatusCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::ChainCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::FaultCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::ReloadCall& call) const;
  [[nodiscard]] const storage::Identity& identity() const { return durable_->directory.identity(); }
  [[nodiscard]] const kv::StateMachine& machine() const { return *durable_->machine; }
  [[nodiscard]] const storage::Ledger& ledger() const { return *durable_->ledger; }

  door::Door* door_;
  replica::Replica* replica_;
  const DurableState* durable_;
  Trace* trace_;
  std::string cluster_name_;
  Hooks hooks_;
  /// Calls kept while paused. The door limits how many a client may have open.
  std::vector<engine::InboundCall> kept_;
  DoorFacts facts_;
  bool leaves_ = false;
  Access access_;
  SystemClock clock_;
  DiskStorage storage_;
  engine::Environment env_;
  engine::Calls calls_;
  Proofs proofs_;
  Backups backups_;
  BackupPace backup_pace_;
};

}  // namespace cairn::node
