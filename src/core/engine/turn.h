#pragma once
// The turn carries out the replica's effects in the order that R6 requires: a message or an answer leaves
// the node only after the data that it depends on are durable. The node and the simulator both run it:
//
//     for (bool done = turn.Begin(); !done; done = turn.Resume()) {
//       wait until the commit is durable
//     }
//
// A commit that only appends blocks may run in the background. Later turns then answer reads and earlier
// blocks, and the first turn after its end sends the votes that depend on it.

#include <deque>
#include <optional>
#include <vector>

#include "core/replica/replica.h"

namespace cairn::engine {

/// The peers, the ledger and the clients, as a turn sees them.
class TurnHost {
 public:
  virtual ~TurnHost() = default;

  virtual void Send(const std::vector<replica::Outbound>& messages) = 0;
  /// Passes the answers to Calls::Answer, and sends the replies.
  virtual void Answer(std::vector<replica::LocalAnswer> answers) = 0;
  /// Records the era in the ledger, and names it in all later messages.
  virtual void SetEra(const Hash& era) = 0;
  /// Starts a commit, and returns true if it runs in the background. The write is valid until EndCommit.
  virtual bool BeginCommit(const replica::LedgerWrite& write) = 0;
  [[nodiscard]] virtual bool IsDurable() const = 0;
  /// Returns the duration of the commit. Requires: IsDurable().
  virtual Micros EndCommit(const replica::LedgerWrite& write) = 0;
  /// Returns nothing if the blocks are pruned or unreadable. The peer then asks another node.
  virtual std::optional<paxos::Blocks> ReadBlocks(const replica::ServeBlocks& serve) = 0;

  // These hooks run between the steps of a turn, for metrics and checks.
  virtual void AfterTake(const replica::Effects& /*effects*/) {}
  virtual void BeforeVotes() {}
  virtual void BeforeApply() {}
  virtual void AfterApply(const replica::Effects& /*effects*/) {}
};

class Turn {
 public:
  /// The pointers are not owned.
  Turn(replica::Replica* replica, TurnHost* host) : replica_(replica), host_(host) {}

  /// Begins a turn. Returns false if it has to wait for a commit: the replica must then get no event
  /// until Resume has returned true.
  [[nodiscard]] bool Begin();
  /// Continues the turn, and returns like Begin. Requires: the commit is durable.
  [[nodiscard]] bool Resume();

  /// After a turn, the host carries out the effects on checkpoint files and signed heads.
  [[nodiscard]] replica::Effects& effects() { return effects_; }
  /// Whether the next turn has work even without a new event.
  [[nodiscard]] bool HasWork() const { return replica_->HasWork() || !serves_.empty(); }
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
  std::optional<replica::Effects>
      commit_;  // The write in progress, and the votes that wait for it.
  bool is_in_background_ = false;
  std::deque<replica::ServeBlocks> serves_;
};

}  // namespace cairn::engine
