#pragma once
// Evidence against the present life of this node (R7): a peer remembers more commits of this node
// than it had when this life began (peer_memory.h). While such a doubt is open, this node does not
// vote, which is always safe, and asks the peer back. It believes only what the peer repeats in
// answer to the question. If no answer comes, because the message was forged or the peer is gone,
// the doubt expires: one message alone can keep a node from voting for that time, and no longer.

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "base/common/types.h"

namespace cairn::replica {

class Doubts {
 public:
  /// `lasts`: how long a doubt lasts without an answer. `ask_again`: the time between questions.
  Doubts(Micros lasts, Micros ask_again) : lasts_(lasts), ask_again_(ask_again) {}

  /// The peer's memory speaks against this life. Returns the number of the question to ask the
  /// peer, if it is time to ask. A new question gets the number `fresh`, which must be unguessable.
  std::optional<std::uint64_t> Raise(NodeId peer, std::uint64_t fresh, Micros now);
  /// The peer has answered question `number`: its doubt ends. False if it was not asked that.
  bool Settle(NodeId peer, std::uint64_t number);
  /// The peer has answered a question of this life, so it knows this life. What it remembers of
  /// other lives, without accusing this one, no longer matters.
  [[nodiscard]] bool KnowsThisLife(NodeId peer) const { return settled_.contains(peer); }
  [[nodiscard]] bool open(Micros now) const { return Peer(now) != 0; }
  /// The peer whose doubt is open; 0 if there is none.
  [[nodiscard]] NodeId Peer(Micros now) const;

 private:
  struct Doubt {
    std::uint64_t number = 0;
    Micros asked_at = 0;
    Micros until = 0;
  };

  Micros lasts_;
  Micros ask_again_;
  std::map<NodeId, Doubt> doubts_;
  std::set<NodeId> settled_;
};

}  // namespace cairn::replica
