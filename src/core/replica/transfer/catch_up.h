#pragma once
// Catch-up: fetches the decided blocks that this node missed. It asks several peers at once for
// pieces of the chain and learns the pieces in order. It passes over a peer that does not answer in
// time, and asks the leader only if no other node has the blocks, because the leader has other
// work. It rests after learning blocks, so that the cluster's writes go on, unless they would outrun it.

#include <map>
#include <set>
#include <vector>

#include "base/common/check.h"
#include "core/paxos/message.h"
#include "core/replica/transfer/arrivals.h"

namespace cairn::replica {

class CatchUp {
 public:
  /// `piece_blocks`: most blocks in a piece, at least one. `patience`: a peer's time to answer.
  CatchUp(std::size_t piece_blocks, Micros patience)
      : piece_blocks_(piece_blocks), patience_(patience) {
    CAIRN_CHECK(piece_blocks > 0, "a piece of the chain has blocks");
  }

  /// Changes the time that a peer has to answer.
  void BePatient(Micros patience) { patience_ = patience; }

  /// A peer that this node hears, and the last slot that the peer knows as decided.
  struct Source {
    NodeId node = 0;
    Slot decided = 0;
    bool leads = false;
  };
  struct Question {
    NodeId to = 0;
    paxos::Fetch fetch;
  };
  /// Returns the requests to send now. This node's log is decided up to `decided`.
  std::vector<Question> Ask(Slot decided, const std::vector<Source>& sources, Micros now,
                            const Arrivals& arrivals = {});
  /// Returns whether a peer that owes a piece is sending slowly.
  [[nodiscard]] bool IsArriving(const Arrivals& arrivals, Micros now) const;
  /// Takes blocks that a peer sent. False if they were not asked for; otherwise Next returns them
  /// when they continue the log.
  bool Take(NodeId from, const std::vector<BlockPtr>& blocks, Micros now);
  /// Returns the blocks that follow `decided`, if they are here. Call it until it returns none.
  std::vector<BlockPtr> Next(Slot decided);

  /// Call it often, before Ask. By then the blocks of earlier turns have been learned.
  void OnIdle(Micros now);

  /// Whether pieces are being fetched.
  [[nodiscard]] bool busy() const { return !pieces_.empty(); }
  void Stop() { pieces_.clear(); }

 private:
  struct Piece {
    Slot last = 0;
    NodeId asked = 0;  // 0: no peer at the moment
    Micros asked_at = 0;
    std::set<NodeId> not_from;  // peers whose answer did not come, or did not help
    std::vector<BlockPtr> blocks;
  };
  void Forget(Slot decided);
  /// Moves the slots after `last`, if the piece has any, into a new piece.
  void SplitAfter(Slot last, Piece* piece);
  [[nodiscard]] bool IsResting(Slot decided, Slot end, Micros now) const;
  void Plan(Slot decided, const std::vector<Source>& sources);
  [[nodiscard]] std::vector<NodeId> Able(Slot first, const Piece& piece,
                                         const std::vector<Source>& sources) const;
  [[nodiscard]] std::size_t AskedOf(NodeId node) const;

  std::size_t piece_blocks_;
  Micros patience_;
  std::map<Slot, Piece> pieces_;  // by first slot; without gaps or overlaps
  Micros busy_since_ = 0;         // since when it has been learning blocks; 0: it is not
  Micros rest_until_ = 0;         // no new requests before this time

  std::size_t blocks_per_message_ = piece_blocks_;  // estimated from the last answer
  // This node's and the sources' last decided slots when the comparison of their speeds began.
  Slot decided_at_start_ = 0;
  Slot end_at_start_ = 0;
};

}  // namespace cairn::replica
