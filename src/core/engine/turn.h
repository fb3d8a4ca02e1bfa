#pragma once
// A turn carries out the replica's effects in the order that R6 requires: a message or an answer
// leaves the node only after the data it depends on are durable. The node and the simulator run:
//
//     for (bool done = turn.Begin(); !done; done = turn.Resume()) {
//       wait until the commit is durable
//     }
//
// A commit that only appends blocks may run in the background. Meanwhile, later turns answer reads
// and earlier blocks. The first turn after the commit sends the votes that depend on it.

#include <deque>
#include <optional>
#include <vector>

#include "core/replica/replica.h"

namespace cairn::engine {

/// A turn's interface to the peers, the ledger and the clients.
class TurnHost {
 public:
  virtual ~TurnHost() = default;

  virtual void Send(const std::vector<replica::Outbound>& messages) = 0;
  /// Passes the answers to Calls::HandleAnswer, and sends the replies.
  virtual void DeliverAnswers(std::vector<replica::LocalAnswer> answers) = 0;
  /// Records the era in the ledger, and includes it in all later messages.
  virtual void SetEra(const Hash& era) = 0;
  /// Starts a commit. Returns true if it runs in the background. `write` is valid until EndCommit.
  virtual bool BeginCommit(const replica::LedgerWrite& write) = 0;
  [[nodiscard]] virtual bool IsDurable() const = 0;
  /// Returns the duration of the commit. Requires: IsDurable().
  virtual Micros EndCommit(const replica::LedgerWrite& write) = 0;
  /// Returns nothing if the blocks are pruned or unreadable. The peer then asks another node.
  virtual std::optional<paxos::Blocks> ReadBlocks(const replica::ServeBlocks& serve) = 0;

  // These hooks run between the steps of a turn, for metrics and checks.
  virtual void AfterTakeEffects(const replica::Effects& /*effects*/) {}
  virtual void BeforeVotes() {}
  virtual void BeforeApply() {}
  virtual void AfterApply(const replica::Effects& /*effects*/) {}
};

class Turn {
 public:
  /// The pointers are not owned.
  Turn(replica::Replica* replica, TurnHost* host) : replica_(replica), host_(host) {}

  /// Begins a turn. Returns false if the turn must wait for a commit. The replica must then get no
  /// event until Resume has returned true.
  [[nodiscard]] bool Begin();
  /// Continues the turn. The result means the same as Begin's. Requires: the commit is durable.
  [[nodiscard]] bool Resume();

  /// Returns the last turn's effects. The host carries out those on checkpoints and signed heads.
  [[nodiscard]] replica::Effects& effects() { return effects_; }
  /// Returns whether the next turn has work even without a new event.
  [[nodiscard]] bool HasWork() const { return replica_->HasWork() || !block_requests_.empty(); }
  [[nodiscard]] bool is_committing() const { return commit_.has_value(); }

 private:
  void FinishCommit();
  void SendVotes(replica::Effects* durable);
  void ApplyAndAnswer();
  /// Serves one of the peers that wait for blocks from the disk.
  void ServeBlocks();

  replica::Replica* replica_;
  TurnHost* host_;
  replica::Effects effects_;
  // The write in flight and the votes waiting for it.
  std::optional<replica::Effects> commit_;
  bool is_in_background_ = false;
  std::deque<replica::ServeBlocks> block_requests_;
};

}  // namespace cairn::engine
