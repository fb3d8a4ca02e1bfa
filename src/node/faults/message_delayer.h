#pragma once
// MessageDelayer delays or holds back this node's messages to its peers, so that a user can watch
// the consequences (fault_injector.h). To the peers such a message is merely late: it keeps the
// stamp from its creation, so R6 still holds. The caller supplies the time.
//
// - A delay makes every message to one peer wait for a fixed time.
// - A hold makes each Accepted, each Promise, or each decision wait until Release. A decision is a
//   slot number in several kinds of message. These are sent with the number frozen, but decided
//   blocks above it wait, and so does a leader's own vote (R5).
//
// All queues are bounded. A full queue drops its oldest message, as a network might.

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

/// A message with the stamp that it had when it was created.
struct StampedMessage {
  replica::Outbound message;
  replica::Stamp stamp;
  replica::SeenStamp seen;
};

class MessageDelayer {
 public:
  /// Limits for the queue of each peer, and for the queue of all held messages.
  static constexpr std::size_t kMaxMessages = 16'384;
  static constexpr std::size_t kMaxBytes = std::size_t{32} << 20;
  /// Limits the held decisions, because the peers must keep undecided blocks in memory.
  static constexpr Slot kMaxHeldDecisions = 64;

  /// Delays each message to `peer`, including those already queued. A `delay` of 0 ends the delay.
  void Delay(NodeId peer, Micros delay);
  void Hold(HeldKind kind) { holds_.insert(kind); }
  /// Ends all holds, which makes the held messages due.
  void Release();

  /// Returns true if no message is queued, and no delay or hold is active.
  [[nodiscard]] bool IsIdle() const;
  void Add(StampedMessage stamped, Micros now);
  /// Removes and returns the messages that are due, for each peer in the order of their creation.
  std::vector<StampedMessage> TakeDue(Micros now);

  /// Returns the nonzero delays, by peer.
  [[nodiscard]] const std::map<NodeId, Micros>& delays() const { return delays_; }
  [[nodiscard]] const std::set<HeldKind>& holds() const { return holds_; }
  [[nodiscard]] std::size_t num_held() const { return held_.entries.size(); }
  /// Returns the number of messages that were dropped because a queue was full.
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

 private:
  struct Entry {
    Micros queued_at = 0;
    StampedMessage stamped;
  };
  struct Queue {
    std::deque<Entry> entries;  // Oldest first.
    std::size_t bytes = 0;
  };

  void Append(Queue* queue, Entry entry);
  static StampedMessage PopFront(Queue* queue);
  /// Lowers the message's decided slot to the held one. Returns true if the message must be held.
  bool HoldDecided(NodeId to, replica::Message* message);
  [[nodiscard]] bool MustHold(NodeId to, replica::Message* message);

  std::map<NodeId, Micros> delays_;
  std::set<HeldKind> holds_;
  std::optional<Slot> decided_;  // The decided slot that messages report during the hold.
  std::map<NodeId, Queue> queues_;
  Queue held_;
  std::vector<StampedMessage> released_;
  std::uint64_t dropped_ = 0;
};

}  // namespace cairn::node
