#pragma once
// Takes client requests from arrival to answer. The node to which the client is connected holds a
// request and forwards it to the leader. The leader queues writes for a block, and holds reads
// until a quorum confirms that it still leads (R9). It answers each request once the state has
// applied the necessary slot.
//
// The queues are in requests.h. Replica seals the blocks and probes the quorum.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/answer.h"
#include "api/node_condition.h"
#include "api/status_report.h"
#include "core/replica/batch_delay.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/leases/lease_times.h"
#include "core/replica/requests.h"

namespace cairn::replica {

class ClientRequests {
 public:
  /// `core` and `disks` are not owned. `condition` explains why a request can't be served now.
  /// `is_suspected` returns true while this node must not confirm reads, because its disk may be
  /// stale (R7) or its chain may differ from the leader's.
  ClientRequests(
      Core& core, const Disks& disks, std::function<api::NodeCondition()> condition,
      std::function<bool()> is_suspected = [] { return false; })
      : core_(core),
        disks_(disks),
        condition_(std::move(condition)),
        is_suspected_(std::move(is_suspected)) {}

  // At the node to which the client is connected. Each request needs a new token, which identifies
  // its answer in Effects::answers.

  void Submit(Token token, Request request, api::UsersRevision checked_at);
  void Read(Token token, std::string key, const Sender& sender);
  /// Asks for the slot that this node must apply before a local read is linearizable.
  void FindReadPoint(Token token, const Author& author);
  /// The answer's value holds the encoded leases (api/lease.h).
  void AskLease(Token token, const api::LeaseCall& lease, const Sender& sender);
  void Manage(Token token, const api::ManageCall& call, const Sender& sender);
  /// Records the current leader (0 if none) and forwards waiting requests to it.
  void FollowLeader(NodeId leader, const Ballot& ballot);
  void OnForwardAnswer(const ForwardAnswer& forward);
  /// Refuses requests that have waited too long.
  void ExpireWaiting();

  // At the leader.

  void OnForwardWrite(NodeId from, const ForwardWrite& forward);
  void OnForwardRead(NodeId from, Incarnation incarnation, const ForwardRead& forward);
  /// Returns the requests that are not in a block to the nodes that sent them.
  void OnStopLeading();
  /// Answers kFull to the queued writes that may not use the disk reserve (disks.h).
  void RefuseWritesOnFullDisks();
  /// Answers kFull to all waiting reads.
  void RefuseReadsOnFullDisks();

  [[nodiscard]] bool HasQueuedWrites() const { return proposals_.queued(); }
  /// Whether the leader waits for more writes before it seals the block.
  [[nodiscard]] bool IsBatching() const { return batch_delay_.ShouldWait(proposals_.queue_size()); }
  /// Dequeues the requests for the block at `slot`. The result is empty if all of them were denied.
  /// Requires: HasQueuedWrites().
  std::vector<Request> TakeBatch(Slot slot);
  /// Returns the number of unanswered writes at the leader.
  [[nodiscard]] std::size_t open_writes() const { return proposals_.size(); }
  /// Answers the block's requests: all of them at the leader, and elsewhere those of this node's
  /// clients. Requires: one outcome per request.
  void OnApplied(const Block& block, const std::vector<kv::Outcome>& outcomes);

  [[nodiscard]] Reads& reads() { return reads_; }
  [[nodiscard]] const Reads& reads() const { return reads_; }
  /// Answers reads that are confirmed and applied, as many as fit into a turn.
  void ServeReads();
  [[nodiscard]] bool HasReadyRead() const;
  /// Calls `handler` for each admin call that a quorum round has confirmed. A call stays open until
  /// the handler returns its answer or the call expires.
  void ServeAdminCalls(
      const std::function<std::optional<api::Answer>(const Reads::Pending&)>& handler);
  /// Sets how many bytes of read answers the node may still be sent. The default is no limit.
  void SetAnswerCapacity(NodeId node, std::size_t bytes) { answer_capacity_[node] = bytes; }

  [[nodiscard]] LeaseTimes& lease_times() { return lease_times_; }
  /// Begins a quorum round for the waiting reads, and records the keep-alives among them.
  void BeginRound();
  /// Returns the leases that the last round keeps alive.
  [[nodiscard]] const std::vector<api::LeaseId>& renewed() const { return renewed_; }
  /// Starts the timers of new leases. A leader also queues a revoke for each expired lease.
  void PollLeases();

  /// Call it whenever the replica's clock moves.
  void Advance() {
    batch_delay_.Advance(core_.now);
    lease_times_.Advance();
  }
  /// Call it before newly decided blocks are applied.
  void OnDecided() { batch_delay_.OnDecided(proposals_.size()); }

  [[nodiscard]] bool empty() const {
    return waiting_.size() == 0 && proposals_.size() == 0 && reads_.size() == 0 &&
           admin_calls_.empty();
  }
  /// Lists the pending requests for the console's printQueue command.
  [[nodiscard]] std::vector<api::QueueEntry> DescribeQueue() const;

 private:
  void Enqueue(Token token, Status status, WaitingRequest request);
  void Forward(Token token);
  void Requeue(const Origin& origin);
  void Propose(const Origin& origin, const Request& request, api::UsersRevision checked_at);
  /// Returns kUnavailable if the sender's rights may have changed since its node checked them.
  [[nodiscard]] Status Fence(const Sender& sender) const;
  void Reply(const Origin& origin, api::Answer answer);
  [[nodiscard]] api::Answer OutcomeAnswer(const Request& request, const kv::Outcome& outcome) const;
  /// Handles the current or a former leader's answer to a request of a local client.
  void OnLeaderAnswer(Token token, api::Answer answer);
  void AnswerLocal(Token token, api::Answer answer);
  [[nodiscard]] api::Answer UnavailableAnswer(bool maybe_applied) const;
  void Reject(const Origin& origin, const Status& reason);
  /// Returns kUnavailable if the queue has no capacity for another request of this author.
  [[nodiscard]] Status CheckQueueCapacity(const QueueLoad& load, const Author& author) const;
  /// Whether the request may be written to the disk reserve because it frees space, or
  /// changes users.
  [[nodiscard]] bool MayUseReserve(const Request& request) const;
  [[nodiscard]] Status FullDisksError() const;
  [[nodiscard]] bool HasAnswerCapacity(NodeId node) const;

  Core& core_;
  const Disks& disks_;
  std::function<api::NodeCondition()> condition_;
  std::function<bool()> is_suspected_;
  Waiting waiting_;
  Proposals proposals_;
  Reads reads_;
  std::vector<Reads::Pending> admin_calls_;
  LeaseTimes lease_times_{core_};
  std::vector<api::LeaseId> renewed_;
  Micros next_lease_poll_at_ = 0;
  BatchDelay batch_delay_;
  std::map<NodeId, std::size_t> answer_capacity_;
  NodeId known_leader_ = 0;  // Requests are forwarded to this node.
  Ballot known_ballot_;      // The ballot of known_leader_.
};

}  // namespace cairn::replica
