#pragma once
// Collects a majority's signatures for a statement (core/chain/statement.h), and signs for peers.
//
// S1: a node signs only under a head whose root it has itself, and only an answer that it has
// computed from its own applied blocks (statement_maker.h).
// S2: peers get the question, and return a digest and a signature. A digest that differs from the
// majority's reveals a wrong state. It is reported and never collected, even if it arrives after
// the proof is complete. The outvoted node is notified, and asks the others the same question. It
// stops and rebuilds its state only after it has itself verified that a majority, including at
// least two peers, signed another answer. A crash would lose that verdict, so the node does not
// report the mismatch while it still has the state, and the notifying node repeats the question
// until it gets the majority's answer.
// S3: a node works on a bounded number of statements, each for a bounded time.

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/replica/core.h"
#include "core/replica/proofs/heads.h"
#include "core/replica/proofs/statement_maker.h"
#include "core/replica/state_comparison.h"

namespace cairn::replica {

/// How many statements a node computes at once for itself, and for each peer.
inline constexpr std::size_t kMaxOpenStatements = 32;

class Statements {
 public:
  using Id = std::uint64_t;
  struct Mismatch {
    std::string message;
    Micros detected_at = 0;
    /// If false, the answer differs only from this node's, and either of the two may be wrong.
    bool is_outvoted = false;
    /// The node has since given the majority's answer, or had an equal state.
    bool is_repaired = false;
  };

  /// No argument is owned.
  Statements(Core& core, const Heads& heads, const StateComparison& comparison)
      : core_(core), heads_(heads), comparison_(comparison) {}

  /// Starts to collect a statement under a head that this node has collected. Returns nothing if
  /// too many collections are open.
  [[nodiscard]] std::optional<Id> Begin(const chain::Head& head, const chain::Question& question);
  /// Returns nothing until the collection ends, which takes a few seconds at most. The result is
  /// kIntegrity if the majority contradicts this node.
  [[nodiscard]] std::optional<Result<chain::SignedStatement>> TakeResult(Id id);

  /// Computes and signs answers until the time is up. Call in each turn while is_busy().
  void RunJobs(const StatementSources& sources, const std::function<bool()>& time_is_up);
  [[nodiscard]] bool is_busy() const { return !jobs_.empty(); }
  /// Returns whether RunJobs can make progress without a further event.
  [[nodiscard]] bool HasWork() const { return is_busy() && can_progress_; }
  [[nodiscard]] bool IsIdle() const { return jobs_.empty() && open_count_ == 0; }

  void OnAsk(NodeId from, const AskStatement& ask);
  void OnReply(NodeId from, const StatementReply& reply);
  void Tick();

  /// Returns the nodes whose answers have differed within the last hour.
  [[nodiscard]] const std::map<NodeId, Mismatch>& mismatches() const { return mismatches_; }
  /// Returns the number of differing answers since the process started.
  [[nodiscard]] std::uint64_t mismatch_count() const { return mismatch_count_; }

 private:
  struct Job {
    NodeId requester = 0;
    Id id = 0;
    Micros deadline = 0;
    StatementMaker maker;
  };
  struct Collection {
    chain::Head head;
    chain::Question question;
    Signers signers;
    Micros deadline = 0;
    Micros asked_at = 0;
    std::map<NodeId, StatementReply> answers = {};  // Verified answers, and this node's own.
    std::map<NodeId, std::string> refusals = {};
    std::set<NodeId> reported = {};
    chain::SignedStatement statement = {};
    std::optional<Status> verdict = {};
    bool is_taken = false;
  };

  /// A question that an outvoted peer has not yet answered like the majority.
  struct Dispute {
    AskStatement ask;
    Hash digest;  // Of the majority's answer.
    Micros retry_at = 0;
    unsigned replies = 0;
  };

  [[nodiscard]] Micros NewDeadline() const;
  /// Returns the signers that have not replied, but can be expected to.
  [[nodiscard]] std::vector<NodeId> PendingSigners(const Collection& collection) const;
  void SendRequests(Id id, Collection* collection);
  /// Collects the answers to a disputed question, only to compare them with this node's.
  void Recheck(const chain::Head& head, const chain::Question& question);
  /// Notifies an outvoted peer, and schedules the next question to it.
  void Notify(NodeId node, Dispute* dispute);
  void FinishJob(Job* job, const Status& status, const StatementSources& sources);
  /// Compares the answers, and sets the verdict if it is known.
  void Evaluate(Collection* collection);
  [[nodiscard]] static Status ExplainFailure(const Collection& collection);
  void RecordMismatch(NodeId node, bool is_outvoted, Collection* collection);

  Core& core_;
  const Heads& heads_;
  const StateComparison& comparison_;
  std::list<Job> jobs_;
  bool can_progress_ = false;
  std::map<Id, Collection> collections_;
  std::size_t open_count_ = 0;  // Collections whose result has not been taken.
  std::map<NodeId, Mismatch> mismatches_;
  std::uint64_t mismatch_count_ = 0;
  std::map<NodeId, Dispute> disputes_;
  std::optional<Id> recheck_;
  bool is_state_wrong_ = false;
};

}  // namespace cairn::replica
