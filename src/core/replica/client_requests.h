#pragma once
// Requests of clients, from their arrival to their answer. At the node where the client is
// connected, a request waits and is forwarded to the leader. The leader queues writes for a block,
// and reads until a quorum confirms that it still leads (R9). It answers each request once the
// state has applied the necessary slot.
//
// The data structures are in requests.h. The replica seals the blocks and asks the quorum.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/answer.h"
#include "api/situation.h"
#include "api/status_report.h"
#include "core/replica/batch_delay.h"
#include "core/replica/core.h"
#include "core/replica/disks.h"
#include "core/replica/leases/lease_rights.h"
#include "core/replica/leases/lease_times.h"
#include "core/replica/requests.h"

namespace cairn::replica {

class ClientRequests {
 public:
  /// `core` and `disks` are not owned. `situation` tells why a request can't be served now.
  /// `is_doubted` tells whether a peer suspects this node's disk, so that it must not confirm reads (R7).
  ClientRequests(
      Core& core, const Disks& disks, std::function<api::Situation()> situation,
      std::function<bool()> is_doubted = [] { return false; })
      : core_(core),
        disks_(disks),
        situation_(std::move(situation)),
        is_doubted_(std::move(is_doubted)) {}

  // At the node where the client is connected.

  /// Requires: the token is new. This holds for Read and the others, too.
  void Submit(Token token, Request request);
  void Read(Token token, std::string key, const Author& author);
  void FindReadPoint(Token token, const Author& author);
  /// The answer's value is that of a LeaseCall (api/lease.h).
  void AskLease(Token token, const api::LeaseCall& lease, const Author& author);
  void Manage(Token token, const api::ManageCall& call, const Author& author);
  /// `leader` leads in `ballot`; 0: no node leads. Forwards the waiting requests to the leader.
  void Follow(NodeId leader, const Ballot& ballot);
  void OnForwardAnswer(const ForwardAnswer& forward);
  /// Refuses requests that have waited for too long. Returns the leader that has left one of them
  /// unanswered, or 0.
  NodeId GiveUpWaiting();

  // At the leader.

  /// Whether the leader refuses a write that a peer forwards without an author.
  void RequireAuthors(bool required) { requires_authors_ = required; }
  /// By whose prefixes the leader judges the ends of leases (lease_rights.h).
  void SetCallers(const std::vector<api::Caller>& callers) { lease_rights_.SetCallers(callers); }
  void OnForwardWrite(NodeId from, const ForwardWrite& forward);
  void OnForwardRead(NodeId from, Incarnation incarnation, const ForwardRead& forward);
  /// This node no longer leads: requests that are in no block go back to where they came from.
  void OnStopLeading();
  /// Refuse the writes that wait for a block, or all reads, because disks are full.
  void RefuseWritesForWantOfRoom();
  void RefuseReadsForWantOfRoom();

  /// Whether writes wait for a block.
  [[nodiscard]] bool queued() const { return proposals_.queued(); }
  /// Whether the leader waits for more writes before it seals the block.
  [[nodiscard]] bool IsBatching() const { return batch_delay_.Holds(proposals_.queue_size()); }
  /// Takes the requests of the block at `slot`; none if all that it took were refused. Requires:
  /// queued().
  std::vector<Request> TakeBatch(Slot slot);
  /// Writes that are not yet answered.
  [[nodiscard]] std::size_t open_writes() const { return proposals_.size(); }
  /// A block was applied: if this node leads, it answers those who wait for the block's requests.
  /// Requires: an outcome for each request.
  void OnApplied(const Block& block, const std::vector<kv::Outcome>& outcomes);

  [[nodiscard]] Reads& reads() { return reads_; }
  [[nodiscard]] const Reads& reads() const { return reads_; }
  /// Answers reads that are confirmed and applied, as many as fit into a turn.
  void ServeReads();
  [[nodiscard]] bool HasReadyRead() const;
  /// A call of an admin is confirmed like a read, and then stays open until `pursue` has its answer.
  void ServeAdmins(const std::function<std::optional<api::Answer>(const Reads::Pending&)>& pursue);
  void SetAnswerRoom(NodeId node, std::size_t bytes) { answer_room_[node] = bytes; }

  [[nodiscard]] LeaseTimes& lease_times() { return lease_times_; }
  /// Begins a quorum round for the reads that wait (Reads::BeginRound), and notes its keep-alives.
  void BeginRound();
  /// The leases that the last round keeps alive.
  [[nodiscard]] const std::vector<api::LeaseId>& renewed() const { return renewed_; }
  /// Notes new leases. A leader ends those that nobody keeps alive.
  void LookAtLeases();

  // Time.

  void Advance() {
    batch_delay_.Advance(core_.now);
    lease_times_.Advance();
  }
  /// Blocks were decided and are about to be applied.
  void OnDecided() { batch_delay_.Decided(proposals_.size()); }

  /// Whether no request waits here.
  [[nodiscard]] bool empty() const {
    return waiting_.size() == 0 && proposals_.size() == 0 && reads_.size() == 0 &&
           of_admins_.empty();
  }
  /// For printQueue.
  [[nodiscard]] std::vector<api::QueueEntry> Queue() const;

 private:
  void Enqueue(Token token, Status status, WaitingRequest request);
  void Forward(Token token);
  void Requeue(const Origin& origin);
  void Propose(const Origin& origin, const Request& request);
  void Reply(const Origin& origin, api::Answer answer);
  [[nodiscard]] api::Answer OutcomeAnswer(const Request& request, const kv::Outcome& outcome) const;
  /// The leader, or a former one, has answered a request of a client of this node.
  void Settle(Token token, api::Answer answer);
  void AnswerLocal(Token token, api::Answer answer);
  [[nodiscard]] api::Answer Refusal(bool maybe_applied) const;
  void Reject(const Origin& origin, const Status& why);
  /// Whether the queue takes another request of this author.
  [[nodiscard]] Status CheckRoom(const QueueLoad& load, const Author& author) const;
  /// Whether the request may take a block from the reserve: it is a compaction that will succeed.
  [[nodiscard]] bool MayUseReserve(const Request& request) const;
  [[nodiscard]] Status FullDisks() const;
  [[nodiscard]] bool TakesAnswers(NodeId node) const;

  Core& core_;
  const Disks& disks_;
  std::function<api::Situation()> situation_;
  std::function<bool()> is_doubted_;
  Waiting waiting_;
  Proposals proposals_;
  Reads reads_;
  std::vector<Reads::Pending> of_admins_;
  LeaseTimes lease_times_{core_};
  std::vector<api::LeaseId> renewed_;
  LeaseRights lease_rights_;
  Micros next_lease_look_ = 0;
  bool requires_authors_ = false;
  BatchDelay batch_delay_;
  std::map<NodeId, std::size_t> answer_room_;
  NodeId known_leader_ = 0;  // the node that requests are forwarded to
  NodeId last_asked_ = 0;    // the other node that got the last request
  Ballot known_ballot_;      // the ballot in which it leads
};

}  // namespace cairn::replica
