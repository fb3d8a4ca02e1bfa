#pragma once
// Routes each client call and sends its reply. Writes, gets, leases and admin commands go to the
// replica. Reads serves ranges, Watches serves watches, and Hooks::serve handles calls about the
// node and its files. All calls but writes and most linearizable gets are first deferred
// (clients.h), and are served at the end of a turn when there is capacity for a reply.

#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

#include "core/engine/clients.h"
#include "core/engine/reads.h"
#include "core/engine/time_budgets.h"
#include "core/engine/watches.h"
#include "core/replica/replica.h"

namespace cairn::engine {

class Calls {
 public:
  struct OpenRequest {
    ReturnAddress address;
    RequestKind kind;
    Micros start_time;
    bool awaits_apply;
    bool awaits_peers;
  };
  struct Hooks {
    /// Serves a call that the engine does not handle. Returns the approximate size of the reply.
    std::function<std::size_t(InboundCall&)> serve;
    /// Works on pending proofs. Called once per turn.
    std::function<void(const TimeIsUp&)> advance_proofs;
    /// Called with each answer of the replica before it is sent. May change the answer.
    std::function<void(const OpenRequest&, api::Answer*)> on_answer = [](const auto&, auto*) {};
  };
  /// The pointers are not owned. Tokens must not repeat those of an earlier process run.
  Calls(const Environment* env, replica::Replica* replica, replica::Token first_token, Hooks hooks)
      : env_(env), replica_(replica), hooks_(std::move(hooks)), next_token_(first_token) {}

  /// Starts or defers a call. Requires: Authorize (authorize.h) has accepted it.
  void HandleCall(InboundCall&& call);
  /// Passes an answer of the replica to its client. Returns false if no call has its token.
  bool HandleAnswer(replica::LocalAnswer answer);
  /// Serves deferred calls within the time budgets, and sends all replies. Call after each turn.
  void EndTurn();
  /// Extends and sweeps the version index for up to 1 ms, if due. Call only after EndTurn.
  void RunBackgroundWork();

  /// Returns whether the next EndTurn has work even without a new event.
  [[nodiscard]] bool HasWork() const {
    return watches_.HasWork() || index_.HasWork() || replica_->statements().HasWork() ||
           env_->clients->CanServeDeferred();
  }
  /// Returns whether any request to the replica still lacks its reply.
  [[nodiscard]] bool HasOpenRequests() const {
    return !open_requests_.empty() || !held_answers_.empty();
  }
  [[nodiscard]] std::size_t open_requests() const { return open_requests_.size(); }
  [[nodiscard]] std::size_t CountOpenWrites() const;
  [[nodiscard]] replica::Token NewToken() { return next_token_++; }
  [[nodiscard]] Reads& reads() { return reads_; }
  [[nodiscard]] const Watches& watches() const { return watches_; }
  [[nodiscard]] const IndexManager& index() const { return index_; }

 private:
  /// An answer that waits until this node has applied its slot (InboundCall::awaits_apply). A
  /// follower may get the leader's answer before it knows that the block is decided.
  struct HeldAnswer {
    ReturnAddress to;
    api::Answer answer;
    Micros deadline = 0;
    /// Also waits until the peers have applied the slot, so that a new user works at any node.
    bool awaits_peers = false;
  };

  /// Records a request that the replica will answer, and returns its token.
  replica::Token TrackRequest(const InboundCall& call, RequestKind kind);
  void BeginGet(InboundCall& call);
  /// Sends the held answers of the slots up to `applied`, and those whose deadline has passed.
  void ReleaseHeld(Slot applied, Micros now);
  std::size_t Serve(InboundCall& call, const TimeIsUp& time_is_up);
  /// Gets a read point after the node's start, and admits users once it is applied.
  void PollStartup(Micros now);
  std::size_t ServeUsers(const InboundCall& call);
  std::size_t ServeStaleGet(const InboundCall& call);

  const Environment* env_;
  replica::Replica* replica_;
  Hooks hooks_;
  replica::Token next_token_;
  std::unordered_map<replica::Token, OpenRequest> open_requests_;
  std::vector<InboundCall> paused_reads_;         // Waiting for the end of a half-applied block.
  std::multimap<Slot, HeldAnswer> held_answers_;  // Bounded by the ports' limits on open calls.
  access::CallerTablePtr published_callers_;
  std::optional<replica::Token> startup_token_;  // Set while that read point is requested.
  std::optional<Slot> startup_read_point_;
  Micros startup_retry_at_ = 0;
  RangeReplies replies_{env_};
  IndexManager index_{env_, &replies_};
  Reads reads_{env_, &replies_, &index_};
  Watches watches_{env_, &replies_, &index_};
  DutyCycleLimiter background_limiter_;
};

}  // namespace cairn::engine
