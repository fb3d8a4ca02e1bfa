#pragma once
// Senders that claim to be a node and are not heeded (R7), for the node's log: an incarnation that
// the chain has replaced, a life whose memory is older than that of an earlier life, a second
// life beside the one that is heard, or a life with another chain (R5). Each is reported once, and again after a while.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/common/types.h"

namespace cairn::replica {

struct Stranger {
  enum class Kind {
    kReplaced,     ///< Of an incarnation that the chain has replaced.
    kOlderMemory,  ///< It began with fewer commits than an earlier life, and no life is heard.
    kSecondLife,   ///< Another life of the same node is heard: `heard`.
    kForked,       ///< It knows other blocks as decided than this node.
    kSaysForked,   ///< It says the same of this node, and does not heed it.
    kOtherEra,     ///< It is of `era`, and this node is not (era.h).
    kRemoved,      ///< The chain has removed it, at the slot `removed`.
    kOldRelease,   ///< Its release does not support Options::floor.
  };
  Kind kind = Kind::kReplaced;
  NodeId node = 0;
  Incarnation incarnation = 0;
  std::uint64_t life = 0;
  std::uint64_t heard = 0;  ///< The life that is heeded; 0: none.
  Hash era = {};
  Slot removed = 0;
};

class Strangers {
 public:
  /// A stranger that still sends messages is reported again after this time.
  static constexpr Micros kTellAgain = 60 * kSecond;

  /// A stranger is reported if it lasts this long: a restart briefly looks like a second life.
  explicit Strangers(Micros lasting) : lasting_(lasting) {}

  void Note(const Stranger& stranger, Micros now);
  /// Whether the node now sends messages as such a stranger.
  [[nodiscard]] bool Hears(Stranger::Kind kind, NodeId node, Micros now) const;
  /// The strangers to report since the last call.
  std::vector<Stranger> Take() { return std::exchange(told_, {}); }

 private:
  struct Known {
    Stranger::Kind kind = Stranger::Kind::kReplaced;
    Micros since = 0;
    Micros last = 0;
    Micros told_at = 0;  // 0: not yet
  };

  Micros lasting_;
  std::map<std::pair<NodeId, std::uint64_t>, Known> known_;
  std::vector<Stranger> told_;
};

}  // namespace cairn::replica
