#pragma once
// Takes each call of a client to its reply. Writes, gets, leases and admin commands go to the replica. All
// other calls are queued at their door, and are served at the end of the turn when there is space for a
// reply: ranges by Reads, watches by Watches, and calls about the node and its files by the host.

#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

#include "core/engine/reads.h"
#include "core/engine/request_kind.h"
#include "core/engine/shares.h"
#include "core/engine/watches.h"
#include "core/replica/replica.h"

namespace cairn::engine {

class Calls {
 public:
  struct OpenRequest {
    ReturnAddress from;
    RequestKind kind;
    Micros since;
    bool awaits_apply;
  };
  struct Hooks {
    /// Serves a call that the engine does not know, and returns the approximate size of the reply.
    std::function<std::size_t(InboundCall&)> serve;
    /// Works on proofs, once in each turn.
    std::function<void(const TimeIsUp&)> prove;
    /// Sees each answer of the replica before its client does, and may change it.
    std::function<void(const OpenRequest&, api::Answer*)> answered = [](const auto&, auto*) {};
  };
  /// The pointers are not owned. Tokens must not repeat those of an earlier process run.
  Calls(const Environment* env, replica::Replica* replica, replica::Token first_token, Hooks hooks)
      : env_(env), replica_(replica), hooks_(std::move(hooks)), next_token_(first_token) {}

  /// Takes a call whose permission has been checked.
  void Take(InboundCall&& call);
  /// Passes an answer of the replica to its client. Returns false if no call has its token.
  bool Answer(replica::LocalAnswer answer);
  /// Serves the queued calls as far as the time allows, and sends all replies. Call it after each turn.
  void EndTurn();
  /// Extends the version index for up to 1 ms, if that is due. Call it only after EndTurn.
  void WorkAhead();

  /// Whether the next EndTurn has work even without a new event.
  [[nodiscard]] bool HasWork() const {
    return watches_.HasWork() || index_.HasWork() || replica_->statements().HasWork() ||
           env_->clients->CanServeDeferred();
  }
  /// Whether a request to the replica has no reply yet.
  [[nodiscard]] bool HasOpenRequests() const { return !open_.empty() || !held_.empty(); }
  [[nodiscard]] std::size_t open_requests() const { return open_.size(); }
  [[nodiscard]] std::size_t CountOpenWrites() const;
  [[nodiscard]] replica::Token NewToken() { return next_token_++; }
  [[nodiscard]] Reads& reads() { return reads_; }
  [[nodiscard]] const Watches& watches() const { return watches_; }
  [[nodiscard]] const IndexKeeper& index() const { return index_; }

 private:
  /// An answer that waits until this node has applied its slot (InboundCall::awaits_apply). A
  /// follower gets the leader's answer before it knows that the block is decided.
  struct HeldAnswer {
    ReturnAddress to;
    api::Answer answer;
    Micros deadline = 0;
  };

  /// Records a request that the replica will answer, and returns its token.
  replica::Token Begin(const InboundCall& call, RequestKind kind);
  void BeginGet(InboundCall& call);
  /// Sends the held answers of the slots up to `applied`, and those whose deadline has passed.
  void ReleaseHeld(Slot applied, Micros now);
  std::size_t Serve(InboundCall& call, const TimeIsUp& time_is_up);
  std::size_t ServeStaleGet(const InboundCall& call);

  const Environment* env_;
  replica::Replica* replica_;
  Hooks hooks_;
  replica::Token next_token_;
  std::unordered_map<replica::Token, OpenRequest> open_;
  std::vector<InboundCall> paused_;       // These reads wait for the end of a half-applied block.
  std::multimap<Slot, HeldAnswer> held_;  // Bounded by the ports' limits on open calls.
  RangeReplies replies_{env_};
  IndexKeeper index_{env_, &replies_};
  Reads reads_{env_, &replies_, &index_};
  Watches watches_{env_, &replies_, &index_};
  SmallShare ahead_;
};

}  // namespace cairn::engine
