#pragma once
// What a node does for its clients: takes calls at the door, hands writes and linearizable reads to
// the replica, answers the other calls from durable data, and returns each answer to its caller.

#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include "api/call.h"
#include "config/cluster.h"
#include "door/door.h"
#include "node/durable_state.h"
#include "node/observe/metrics.h"
#include "node/service/access.h"
#include "node/service/backups.h"
#include "node/service/door_facts.h"
#include "node/service/held_writes.h"
#include "node/service/past.h"
#include "node/service/proofs.h"
#include "node/service/ranges.h"
#include "node/service/shares.h"
#include "node/service/snapshots.h"
#include "replica/replica.h"

namespace cairn::node {

class Service {
 public:
  /// What only the node as a whole can do.
  struct Hooks {
    std::function<api::StatusReport()> report;
    /// Returns a sentence that says what was done.
    std::function<Result<std::string>(const api::FaultCall&)> fault;
    std::function<api::TracePart(const api::TraceCall&)> trace;
    std::function<Result<api::FaultDone>()> reload;
    /// The replica has answered a request after this time.
    std::function<void(Asked, Code, Micros)> answered = [](Asked, Code, Micros) {};
  };
  /// Owns none of the pointers; what they point to must outlive this object.
  Service(door::Door* door, replica::Replica* replica, const DurableState* durable,
          std::string cluster_name, Hooks hooks);

  /// Takes waiting calls, `most` at most, until the time is up.
  void TakeCalls(int most, const std::function<bool()>& time_is_up);
  /// Handles only calls about the node itself: Hello, status and faults. Keeps all others until the
  /// next TakeCalls.
  void TakeCallsWhilePaused(int most);
  /// Answers calls for the trace and drops all others, until the watchers have had time to fetch the last
  /// events. It takes at most a second. Requires: the process is killed next.
  void DeliverLastTrace();
  /// At the end of a turn: answers calls from durable data, as far as time and room for replies
  /// allow, and sends all replies.
  void AnswerQuestions();
  /// Does what may be of use later, for a moment. Clients hardly notice it.
  void WorkAhead();
  /// Whether a call waits for something that needs no further event.
  [[nodiscard]] bool HasWork() const { return past_.HasWork() || replica_->statements().HasWork(); }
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
  /// Requests that wait for an answer of the replica; watches that wait for a change.
  [[nodiscard]] std::size_t open_requests() const { return calls_.size(); }
  [[nodiscard]] std::size_t CountOpenWrites() const;
  [[nodiscard]] std::size_t watches() const { return past_.watches(); }
  [[nodiscard]] Slot watches_behind() const { return past_.behind(); }
  /// Calls that the key of their client does not allow.
  [[nodiscard]] std::uint64_t denied() const { return access_.denied(); }
  [[nodiscard]] const Past& past() const { return past_; }
  [[nodiscard]] const Backups& backups() const { return backups_; }

 private:
  struct Open {
    door::ReturnAddress from;
    Asked what;
    Micros since;
    bool awaits_apply;
  };
  /// Notes a request that the replica will answer, and returns its token.
  replica::Token Begin(const door::InboundCall& call, Asked what);
  /// Tells the door what has changed since the last call.
  void TellFacts(Micros now);
  void Handle(door::InboundCall&& call);
  /// Reserves room for the answer.
  void BeginRead(door::InboundCall& call);
  std::size_t ServeOwed(door::InboundCall& call, const Past::TimeIsUp& time_is_up);
  std::size_t ServeBackup(door::InboundCall& call);
  std::size_t ServeRange(door::InboundCall& call, const Past::TimeIsUp& time_is_up);
  [[nodiscard]] api::ReplyBody Serve(const api::Hello& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::StaleRead& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::StatusCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::ChainCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::FaultCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::TraceCall& call) const;
  [[nodiscard]] api::ReplyBody Serve(const api::ReloadCall& call) const;
  [[nodiscard]] const storage::Identity& identity() const { return durable_->directory.identity(); }
  [[nodiscard]] const kv::StateMachine& machine() const { return *durable_->machine; }
  [[nodiscard]] const storage::Ledger& ledger() const { return *durable_->ledger; }

  door::Door* door_;
  replica::Replica* replica_;
  const DurableState* durable_;
  std::string cluster_name_;
  Hooks hooks_;
  std::unordered_map<replica::Token, Open> calls_;
  /// Calls kept while paused. The door limits how many a client may have open.
  std::vector<door::InboundCall> kept_;
  std::vector<door::InboundCall>
      after_block_;  // Reads that wait for the end of a half-applied block.
  DoorFacts facts_;
  bool leaves_ = false;
  HeldWrites held_;
  Micros applies_until_ = 0;  // Writes that await their application here are expected until then.
  Access access_;
  Ranges ranges_;
  Snapshots snapshots_;
  Past past_;
  Proofs proofs_;
  Backups backups_;
  BackupPace backup_pace_;
  replica::Token next_token_;
  SmallShare ahead_;
};

}  // namespace cairn::node
