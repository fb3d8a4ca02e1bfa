#pragma once
// The acceptor: the part of a node that must remember. It holds the registers promised and
// accepted, and the log. It says what must be durable before its answers may be sent (R6).
//
//   promised  accepted     what happened last
//   b         a <= b       OnPrepare: promised b; the log is in the older ballot a (R2)
//   b         b            OnAcceptSync, Adopt: the whole log is in b (R3)
//                          OnAccept, Extend: one block more (R4)
//
// `matched` is not durable. Up to that slot the log surely equals that of the leader of `accepted`,
// because the leader's own messages said so through the hash links. Only up to there does the node
// acknowledge blocks to the leader and believe its decided slot. `matched` is not simply the tip:
// blocks that were learned as decided (Learn) may come from a newer leader.

#include <optional>
#include <span>
#include <variant>

#include "base/common/ballot.h"
#include "core/paxos/log.h"
#include "core/paxos/message.h"

namespace cairn::paxos {

/// An acceptor's answer to a leader's AcceptSync or Accept.
enum class Verdict {
  kAccepted,  ///< Send Accepted{matched} once it is durable.
  kNothing,   ///< The message is old or not credible: no answer.
  kRefused,   ///< Send Refuse{promised}: a higher ballot was promised.
  kBehind,    ///< Send Behind: this node must be brought up first.
};

class Acceptor {
 public:
  Acceptor(Ballot promised, Ballot accepted, Log log);

  [[nodiscard]] const Ballot& promised() const { return promised_; }
  [[nodiscard]] const Ballot& accepted() const { return accepted_; }
  [[nodiscard]] const Log& log() const { return log_; }
  [[nodiscard]] Slot matched() const { return matched_; }
  /// R7: whether the chain names this incarnation as a voter, as far as this node knows it as decided (or by
  /// block 1, while there is no more). Before block 1 every founder is one.
  [[nodiscard]] bool IsVoter(NodeId self, Incarnation incarnation) const;

  /// R2. The candidate judges whether the promise counts (R12).
  std::variant<std::monostate, Promise, Refuse> OnPrepare(const Prepare& prepare);
  /// R3: takes over the leader's whole log in one step, replacing only undecided blocks.
  Verdict OnAcceptSync(const AcceptSync& sync);
  /// R4: one more block.
  Verdict OnAccept(const Accept& accept);
  /// The leader of `ballot` says that all up to `decided` is decided.
  void OnDecided(const Ballot& ballot, Slot decided);
  /// The leader of `vote.ballot` reports that its disk has the log up to `vote.tip`.
  void OnLeaderVote(const Accepted& vote);
  /// R5: decides what both this node and its leader have durably, if the two are a quorum.
  /// `own_vote` describes this node's disk.
  void DecideWithLeader(NodeId self, Incarnation incarnation, const Accepted& own_vote);
  /// Whether a node that knows these blocks as decided has another chain than this one: they do not
  /// link with each other, or with what is decided here.
  [[nodiscard]] bool Contradicts(std::span<const BlockPtr> blocks) const;
  /// The same for the decided part of the log that a promise describes.
  [[nodiscard]] bool Contradicts(const Promise& promise) const;
  /// Learns blocks that another node knows as decided. True if they replaced an undecided block of
  /// this log: a leader must then stop leading (R5). Requires: !Contradicts(blocks).
  bool Learn(std::span<const BlockPtr> blocks);

  /// The candidate's own promise (R1). Requires: ballot > promised().
  void StartBallot(const Ballot& ballot);
  /// R3: the candidate adopts the log that `best` describes, in the promised ballot. Requires:
  /// `best.blocks` begin at most at decided() + 1, or are empty and that log ends at decided();
  /// nothing was accepted in that ballot.
  void Adopt(const Promise& best);
  /// The same if the candidate's own log is the best. Requires: nothing was accepted in the
  /// promised ballot.
  void AdoptOwn();
  /// Appends the leader's next block. Requires: the log is in the promised ballot.
  void Extend(BlockPtr block);
  /// At the leader: a quorum has accepted `slot` (R5). Requires: slot <= log().tip().
  void Decide(Slot slot) { SetDecided(slot); }
  void Trim(Slot keep, std::size_t max_blocks, std::size_t max_bytes) {
    log_.Trim(keep, max_blocks, max_bytes);
  }

  /// What changed since the last call: it must be durable before an answer is sent.
  struct Changes {
    /// A promise, a ballot or a block changed, or a block that names members was decided: this
    /// must be written now.
    bool any = false;
    bool promise = false;  ///< `promised` went up.
    std::vector<BlockPtr> blocks;
    bool only_appends = false;  ///< See only_appended.
  };
  Changes TakeChanges();
  [[nodiscard]] bool changed() const { return changed_; }
  /// Whether all changes since TakeChanges, if any, are new blocks on top of the log. Then the ballots, the
  /// decided members and all other blocks are as they were.
  [[nodiscard]] bool only_appended() const { return only_appended_; }
  /// The size of the blocks that were added since TakeChanges.
  [[nodiscard]] std::size_t unwritten_bytes() const { return unwritten_bytes_; }

 private:
  /// Notes a change other than a new block.
  void NoteChange();
  void SetDecided(Slot slot);
  void Raise(const Ballot& ballot);
  void ReplaceAfterDecided(std::span<const BlockPtr> blocks, Slot tip);
  void Append(BlockPtr block);
  void CutTo(Slot slot);
  [[nodiscard]] bool Continues(const AcceptSync& sync) const;

  // Persistent.
  Ballot promised_;
  Ballot accepted_;
  Log log_;
  // Volatile.
  Slot matched_ = 0;
  Accepted leader_vote_;
  bool changed_ = false;
  bool only_appended_ = true;
  bool promise_changed_ = false;
  std::size_t unwritten_bytes_ = 0;
  Slot first_unwritten_ = 0;  // 0: none
};

}  // namespace cairn::paxos
