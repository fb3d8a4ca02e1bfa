#pragma once
// The rules of agreement, checked from outside between the steps of a simulated cluster. There is
// one method for each rule; it returns a sentence if the rule is broken. The object remembers what
// it has seen over all lives of all nodes.

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/chain/history_tree.h"
#include "core/replica/replica.h"
#include "sim/disk.h"
#include "sim/roll.h"

namespace cairn::sim {

class Invariants {
 public:
  explicit Invariants(std::size_t nodes) : nodes_(nodes) {}
  using Breach = std::optional<std::string>;

  /// R1: promised and accepted never go down, and accepted <= promised.
  Breach BallotsOnlyGoUp(NodeId node, const paxos::Acceptor& acceptor);
  /// R3, R4: a node accepts no log and no block in a ballot below one that it promised before.
  Breach AcceptsNothingBelowItsPromise(NodeId node, const paxos::Acceptor& acceptor);
  /// R5: each slot has one block, on all nodes, forever; its parent is the block before it.
  /// R12: it changes the members only as roll.h allows.
  Breach DecidedNeverChanges(NodeId node, Slot decided, const Disk& disk);
  /// R5, R6: the node has neither applied a block that its disk lacks, nor counted its own vote for one.
  static Breach UsedOnlyWhatIsDurable(NodeId node, const replica::Replica& replica, Slot applied,
                                      const Disk& disk);
  /// R7: block 1 is decided only after it has been on the disk of every node. Call it after
  /// DecidedNeverChanges.
  Breach FormedByAll(NodeId node, const Disk& disk);
  /// R6: the content of a message is on the sender's disk.
  Breach SaidOnlyWhatIsDurable(NodeId node, const Disk& disk, const replica::Message& message);
  /// R4: a log that is accepted in a ballot ends in a block that is decided, or that the ballot's
  /// leader has announced as part of its own log. SaidOnlyWhatIsDurable records what leaders send.
  Breach LogIsTheLeaders(NodeId node, const Disk& disk) const;
  /// R6: a write is answered only if its block is on the disks of a majority, not counting disks
  /// that were lost since.
  Breach AnsweredOnlyWhatAMajorityHas(Slot slot, const std::vector<const Disk*>& disks,
                                      std::size_t lost);
  /// R5: blocks that a node sends as decided are decided, and the sender knows it. Call it after
  /// DecidedNeverChanges.
  Breach HandedOutOnlyWhatIsDecided(NodeId node, const Disk& disk,
                                    const replica::Message& message) const;
  /// The root of the history of this size, if `last`, the block below it, is the decided one. Else
  /// nothing: no node may sign it. So all signed heads of all lives are of one history.
  std::optional<Hash> RootOf(Slot size, const BlockPtr& last);
  /// R12: above what it durably knows as decided, a log has at most one block that changes the voters or
  /// closes a change. `write` was just committed to the disk.
  static Breach OneChangeAtATime(NodeId node, const replica::LedgerWrite& write, const Disk& disk);
  /// R5: a ballot has at most one leader.
  Breach OneLeaderABallot(NodeId node, const replica::Replica& replica);

  /// The node has lost its disk: its next life has promised and decided nothing yet.
  void Forget(NodeId node) {
    ballots_.at(node) = {};
    seen_accepted_.at(node) = {};
    seen_decided_.at(node) = 0;
  }
  /// The cluster begins with these blocks, from genesis on, as decided.
  void BeginWith(const std::vector<BlockPtr>& chain);
  /// All that any node has decided, by slot.
  [[nodiscard]] const std::vector<BlockPtr>& chain() const { return decided_; }
  /// The members, by all that any node has decided (R7, R12).
  [[nodiscard]] const Roll& roll() const { return roll_; }
  /// The last slot that any node has decided.
  [[nodiscard]] Slot decided() const { return decided_.empty() ? 0 : decided_.size() - 1; }

 private:
  template <typename T>
  using OfNodes = std::array<T, kMaxNodes + 1>;

  [[nodiscard]] bool IsDecided(Slot slot, const Hash& hash) const {
    return slot < decided_.size() && decided_[slot]->hash == hash;
  }
  /// Returns the rule of R12 that the block breaks, or null.
  const char* Decide(const BlockPtr& block);

  std::size_t nodes_;
  OfNodes<std::pair<Ballot, Ballot>> ballots_ = {};  // (promised, accepted), as sent to others
  OfNodes<Ballot> seen_accepted_ = {};
  OfNodes<Slot> seen_decided_ = {};
  std::vector<BlockPtr> decided_;
  chain::HistoryTree history_;                 // of the decided blocks
  std::map<Slot, Hash> roots_;                 // by size
  std::map<Hash, std::set<NodeId>> founders_;  // the nodes that have had each block 1
  bool formed_ = false;
  Roll roll_;
  std::map<Ballot, NodeId> leaders_;
  std::map<Ballot, std::map<Slot, Hash>> logs_;  // as sent by their leaders
};

}  // namespace cairn::sim
