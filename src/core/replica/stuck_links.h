#pragma once
// Detects links that carry heartbeats but no blocks, such as links with a wrong MTU (R8).
//
// A node suspects a link if the peer has blocks that the node lacks and neither its log nor a slow
// message makes progress, or if no large message has arrived for a while. The node then asks the
// peer for a test: a heartbeat padded to a large message. A test needs no disk space and no vote,
// so only the network can fail it. After several lost tests in a row, the link is stuck in that
// direction, and the node's heartbeats report so until a large message arrives.
//
// Both ends remember a stuck link, and each reminds the other after a restart. This class only
// keeps the records; Replica acts on them.

#include <array>
#include <cstdint>
#include <optional>
#include <tuple>

#include "api/node_condition.h"
#include "core/replica/core.h"
#include "core/replica/transfer/arrival_tracker.h"

namespace cairn::replica {

class StuckLinks {
 public:
  /// `core` is not owned.
  explicit StuckLinks(const Core& core) : core_(core), ticked_at_(core.now) {
    next_test_at_.fill(core.now + core.options.timing.stuck);
  }

  void OnMessage(const Inbound& inbound);
  void Tick(const ArrivalTracker& arrivals);
  /// Fills in the fields of a heartbeat that is about to be sent to the peer.
  void FillHeartbeat(NodeId peer, paxos::Heartbeat* beat);
  /// Returns true once for each test that the peer has asked for.
  [[nodiscard]] bool TakeTestRequest(NodeId peer);

  /// Whether node `to` has reported that large messages of node `from` do not arrive.
  [[nodiscard]] bool IsStuck(NodeId from, NodeId to) const;
  /// Whether this node is connected to a quorum that its blocks can reach.
  [[nodiscard]] bool ReachesQuorum() const;
  /// Whether stuck links keep this node's blocks from a quorum, or separate it from the leader.
  [[nodiscard]] bool IsCutOff() const;
  /// Whether this node lacks sound links to a quorum, while the other voters could do without it.
  [[nodiscard]] bool MustStepDown() const;
  /// Returns this node's stuck links, except those to peers that have been down for a while.
  [[nodiscard]] api::StuckLinks Report() const;

 private:
  /// The direction from a peer to this node.
  struct Incoming {
    Micros waited = 0;         // Time without progress while the peer was able to send.
    Micros transfer_time = 0;  // Time during which the peer's large message was arriving.
    std::uint64_t wanted_test = 0;
    bool is_stuck = false;
    bool is_reported = false;  // A heartbeat to the peer has reported `is_stuck`.
  };
  /// The direction from this node to a peer.
  struct Outgoing {
    std::uint64_t sent_test = 0;
    std::optional<std::uint64_t> reported_by;  // The id of the peer's run that found it stuck.
  };

  /// Whether the sender of the heartbeat has blocks that this node should get.
  [[nodiscard]] bool IsAhead(const paxos::Heartbeat& beat) const;

  const Core& core_;
  Micros ticked_at_;
  std::tuple<Ballot, Slot, Slot> position_;  // The log position at the last tick.
  std::array<Incoming, kMaxNodes + 1> incoming_ = {};
  std::array<Micros, kMaxNodes + 1> next_test_at_ = {};  // Of the link from each peer.
  std::array<Outgoing, kMaxNodes + 1> outgoing_ = {};
};

}  // namespace cairn::replica
