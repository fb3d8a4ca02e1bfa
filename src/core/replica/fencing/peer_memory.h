#pragma once
// What nodes remember of each other's memory (R7). A restored backup is a valid but old directory,
// and so is a copy of a directory. Nothing in it shows that it has forgotten something, but the
// other nodes know.
//
// Every message carries a stamp: the sender's life (a random number of each start of its process),
// the number of commits of its ledger when that life began, and the number now. The lives of one
// directory follow each other, and each begins with all commits of the lives before it. So a life
// that begins with fewer commits than an earlier one had made has forgotten some, and must not
// vote: a node that relied on one of those votes must be able to stop it. Nothing else may stop a
// node, or a copy that runs somewhere would end the original:
//
//   - A life is compared with the lives that were heeded before it, until it is heeded for the
//     first time and never afterwards. So the newcomer is the suspect, never the life that has been
//     heard all along. A suspect is not heeded, and a life that was not heeded is no evidence
//     against others.
//   - While one life is heard, no other life of the same incarnation is heeded: two processes that
//     claim to be the same node can't both take part, and the present one stays. A restarted node
//     is heeded when its last life has fallen silent.
//   - An accusation names the life that it accuses. All other lives ignore it, so it does no harm
//     at a wrong address.
//   - One message proves nothing. A life counts as evidence from its second message on, and a leap
//     of its commits when three messages in a row agree on it. A smaller number counts at once,
//     because it may come with the last vote of a life; but if that life goes on for a while and
//     never reaches the number, it was false, and is forgotten. An accused node asks back
//     (doubts.h), and gives up its incarnation only when the accuser has repeated the accusation in
//     its answer.
//
// What this can't do: a node is not told while no node that has seen its later stamps speaks to it.
// But each node that relied on a vote has seen the stamp of that vote, and its own messages carry
// what it remembers.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/common/stamp.h"
#include "base/common/types.h"

namespace cairn::replica {

/// Whether `seen` speaks against `began`, the present life of the node that receives it.
[[nodiscard]] bool SpeaksAgainst(const Seen& seen, Incarnation incarnation, const Stamp& began);

class PeerMemory {
 public:
  /// `silence`: a life that was not heard for this time counts as gone.
  explicit PeerMemory(Micros silence) : silence_(silence) {}

  enum class Hearing {
    kHeeded,
    kSuspect,  ///< It began with fewer commits than an earlier life had.
    kSecond,   ///< Another life of the same incarnation is heard.
  };
  /// Call it for every message of a node.
  Hearing Hear(NodeId from, Incarnation incarnation, const Stamp& stamp, Micros now);
  /// What to tell that node: what is remembered of the incarnation that was heard last, and which
  /// of its lives that accuses.
  [[nodiscard]] Seen Of(NodeId node) const;
  /// The same for one life, whether or not it has sent a message before.
  [[nodiscard]] Seen About(NodeId node, Incarnation incarnation, const Stamp& stamp) const;
  /// The life that is heeded now; 0 if none.
  [[nodiscard]] std::uint64_t LifeHeard(NodeId node, Incarnation incarnation, Micros now) const;

 private:
  /// An implausibly high number of commits, and how many messages in a row agreed on it.
  struct Leap {
    std::uint64_t commits = 0;
    int said = 0;
  };
  struct Life {
    Stamp stamp;              // with the greatest number of commits that is believed
    Leap leap = {};           // not believed yet
    std::uint64_t since = 0;  // the greatest number that was said after that one
    Micros denied_at = 0;     // when a smaller one was first said after it
    Micros spoke_at = 0;      // when it last sent a message
    bool believed = false;    // it sent two messages with this beginning
    bool suspect = false;
    Micros heard_at = 0;  // when it was last heeded
  };
  struct Lives {
    std::vector<Life> all;
    std::uint64_t accused = 0;  // the suspect that spoke last
  };

  static Life& Find(Lives* lives, const Stamp& stamp);
  static void Note(Life* life, const Stamp& stamp, Micros now);
  static void NoteGain(Life* life, std::uint64_t commits, Micros now);
  static void NoteLeap(Life* life, std::uint64_t commits);
  static void Believe(Life* life, std::uint64_t commits);
  [[nodiscard]] static const Life* Greatest(const Lives& lives, std::uint64_t other_than);
  [[nodiscard]] const Life* Heard(const Lives& lives, std::uint64_t other_than, Micros now) const;

  Micros silence_;
  std::map<std::pair<NodeId, Incarnation>, Lives> known_;
  std::map<NodeId, Incarnation> latest_;
};

}  // namespace cairn::replica
