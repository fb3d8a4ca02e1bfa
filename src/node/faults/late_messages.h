#pragma once
// Delays or holds back what this node sends, so that a person can see the consequences (stops.h).
// To the other nodes such a message is merely late: it leaves unchanged, with the stamp of the
// moment when it was created, so R6 still holds. This class has no clock: the caller passes the
// time in.
//
//   a delay   every message to a peer waits for this time
//   a hold    messages of one kind wait for the release: each Accepted; each Promise; or what the
//             node knows as decided. The last is not a message but a number in several kinds of
//             message: these leave, but the number stays as it was. Decided blocks above it wait.
//
// All queues are bounded. A full queue drops its oldest message, as a network may.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/replica/peer_message.h"

namespace cairn::node {

enum class HeldKind : std::uint8_t { kAccepted, kPromise, kDecided };

/// A message, with its stamp from when it was created.
struct Said {
  replica::Outbound message;
  replica::Stamp stamp;
  replica::Seen seen;
};

class LateMessages {
 public:
  /// Limits for the queue of one peer, and for the queue of all held messages.
  static constexpr std::size_t kMostMessages = 16'384;
  static constexpr std::size_t kMostBytes = std::size_t{32} << 20;
  /// Decisions that are held back at a time. Nodes that do not know them must keep the blocks in
  /// memory.
  static constexpr Slot kMostDecisions = 64;

  /// Every message to the peer leaves this long after it was created, including those that wait
  /// already.
  void Delay(NodeId peer, Micros by);
  void Hold(HeldKind kind) { holds_.insert(kind); }
  /// Ends all holds: the held messages are due.
  void Release();

  /// True if no message waits, and none would have to.
  [[nodiscard]] bool Idle() const;
  void Add(Said said, Micros now);
  /// Removes and returns the messages that are due, for each peer in the order of their creation.
  std::vector<Said> Take(Micros now);

  /// By peer; never 0.
  [[nodiscard]] const std::map<NodeId, Micros>& delays() const { return delays_; }
  [[nodiscard]] const std::set<HeldKind>& holds() const { return holds_; }
  /// Number of held messages.
  [[nodiscard]] std::size_t held() const { return held_.all.size(); }
  /// Messages that were dropped because a queue was full.
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

 private:
  struct Waiting {
    Micros since = 0;
    Said said;
  };
  struct Line {
    std::deque<Waiting> all;  // the oldest first
    std::size_t bytes = 0;
  };

  void Append(Line* line, Waiting waiting);
  static Said TakeFirst(Line* line);
  /// Replaces the decided slot in the message by the one from the beginning of the hold. True if
  /// the message must wait for the release.
  bool HoldDecided(replica::Message* message);
  [[nodiscard]] bool MustWait(replica::Message* message);

  std::map<NodeId, Micros> delays_;
  std::set<HeldKind> holds_;
  std::optional<Slot> decided_;  // the slot that messages name as decided during the hold
  std::map<NodeId, Line> lines_;
  Line held_;
  std::vector<Said> released_;
  std::uint64_t dropped_ = 0;
};

}  // namespace cairn::node
