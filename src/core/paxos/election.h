#pragma once
// Who should lead (R8), after the ballot leader election of Omni-Paxos (Ng, Haridi, Carbone,
// EuroSys 2023). Every node regularly tells all others which nodes it hears and whether it is
// content: it leads with a quorum behind it, or hears a leader that does. A link counts only if it
// works both ways.
//
// A node stands for election if it hears a quorum, and neither it nor any node that it hears is
// content. So a node that merely lost sight of the leader, or that came back, deposes no leader:
// its neighbours are content. A leader without a quorum is not content and says so, which lets any
// connected node take over (quorum loss). It is enough if only one node hears a quorum (constrained
// election). In a chain of nodes, the one in the middle keeps its leader.
//
// A node that waits for its disk repeats its last heartbeat (node/heartbeat_during_sync.h). It is
// stalled once it has done so for much longer than this node's own last sync took. If the other
// voters are a quorum, a stalled node counts as gone. So a leader with a bad disk is replaced, and one
// whose disk is as slow as the others' stays.
//
// This class only keeps the records; the replica acts.

#include <algorithm>
#include <vector>

#include "base/common/members.h"
#include "base/common/node_map.h"
#include "core/paxos/message.h"
#include "core/paxos/timeouts.h"

namespace cairn::paxos {

/// Microseconds of the replica's monotonic clock. Times that wait for other nodes are lower bounds:
/// they are longer if the nodes are further away, or slower (timeouts.h).
struct Timing {
  Micros heartbeat = 40'000;  ///< The time between heartbeats; 2.5 times as long if all are idle.
  Micros silence = 240'000;   ///< A node that was not heard for this time counts as gone.
  Micros patience = 10'000'000;  ///< The most that `silence` grows to for a slow node.
  Micros election = 300'000;     ///< The time that a candidate has before another one stands.
  Micros deference = 60'000;     ///< The lead that a node gives to one with a better log.
  Micros stall = 1'100'000;      ///< A sync of a peer that takes less is waited for.
  Micros stuck = 10'000'000;     ///< A link that loses all large messages for this time is stuck.
  Micros park = 700'000;         ///< How long a request waits for a leader before it is refused.
  Micros settled = 10'000'000;   ///< After this time with the same leader a node knows its network.
  Micros expire = 10'000'000;    ///< A request without an answer is given up after this time.
};

class Election {
 public:
  /// `began`: when this life of the process began, by the same clock as `now`. Requires: `peers`
  /// are the other nodes of a cluster, 1 .. kMaxNodes. All of them are voters until SetPeers.
  Election(NodeId self, std::vector<NodeId> peers, Timing timing, Micros began = 0);

  /// From now on this node talks to `peers`, and forgets the others. `members` says who counts (R12).
  void SetPeers(std::vector<NodeId> peers, Members members);
  /// Afterwards no peer counts as heard until its next heartbeat.
  void ForgetHeartbeats() { known_ = {}; }

  void OnHeartbeat(NodeId from, Incarnation incarnation, const Heartbeat& heartbeat, Micros now);
  /// Every message shows that its sender is alive. `life` is that of its process.
  void OnWord(NodeId from, Incarnation incarnation, std::uint64_t life, Micros now);
  /// This node's own last sync took that long.
  void NoteSync(Micros took) { own_sync_ = took; }
  /// This node's present sync has taken that long, and has not ended.
  void NoteSyncSoFar(Micros took) { own_sync_ = std::max(own_sync_, took); }
  /// What a heartbeat to that node must carry, so that the node can measure the round trip.
  void Echo(NodeId to, Micros now, Micros* echo, Micros* held) const;
  /// The time in which a quorum mostly answers; 0 if that was not measured. At most
  /// Timing::patience.
  [[nodiscard]] Micros ToAQuorum(Micros now) const;

  /// When the node was last heard; 0: never.
  [[nodiscard]] Micros HeardAt(NodeId node) const;
  /// Whether a new heartbeat of the node has come after that time. An earlier one may describe a process
  /// that has ended.
  [[nodiscard]] bool BeatsAfter(NodeId node, Micros time) const;
  /// Whether the node was heard lately.
  [[nodiscard]] bool Heard(NodeId node, Micros now) const;
  /// Whether the node was heard lately, says that it hears this node, and is not given up as
  /// stalled.
  [[nodiscard]] bool Linked(NodeId node, Micros now) const;
  /// Bit i: node i is heard.
  [[nodiscard]] std::uint32_t HeardMask(Micros now) const;
  /// Number of linked voters, in whichever life, this node included if it is one.
  [[nodiscard]] std::size_t LinkedCount(Micros now) const;
  /// The time in which the node mostly answers; 0 if that was not measured.
  [[nodiscard]] Micros ToAndFrom(NodeId node) const;
  /// The last heartbeat of the node; null if there was none.
  [[nodiscard]] const Heartbeat* Last(NodeId node) const;
  [[nodiscard]] Incarnation IncarnationOf(NodeId node) const;
  /// Returns the time since the node's last new heartbeat arrived. Requires: Last(node) is not null.
  [[nodiscard]] Micros AgeOfLast(NodeId node, Micros now) const {
    return now - known_.at(node).beat_at;
  }

  /// The linked, content leader with the greatest ballot, if it is at least `promised`; else 0.
  [[nodiscard]] NodeId Leader(const Ballot& promised, Micros now) const;
  /// Whether a linked node has promised more than `ballot` and has no leader: it can't follow this
  /// leader again until the leader takes a greater ballot. A node whose round is above `reach` is
  /// left alone, because this leader could not exceed that round (kMaxRoundLeap).
  [[nodiscard]] bool SomeoneIsStuckAbove(const Ballot& ballot, std::uint64_t reach,
                                         Micros now) const;
  /// Whether some linked node is content.
  [[nodiscard]] bool NeighbourContent(Micros now) const;
  /// Whether a linked voter would be a better leader: its log is ahead, or equal with a greater id.
  [[nodiscard]] bool BetterNeighbour(const Ballot& accepted, Slot tip, Micros now) const;

  /// Whether some linked voter has a log that is ahead.
  [[nodiscard]] bool LongerNeighbour(const Ballot& accepted, Slot tip, Micros now) const;

  [[nodiscard]] const std::vector<NodeId>& peers() const { return peers_; }

 private:
  struct Peer {
    explicit Peer(const Timing& timing) : silence(timing.silence, timing.patience) {}
    FailureDetector silence;
    Incarnation incarnation = 0;
    std::uint64_t life = 0;
    Heartbeat last;
    Micros beat_at = 0;
    Micros repeats_for = 0;  // the time for which it has repeated `last`
    RttEstimator round_trip;
  };

  [[nodiscard]] bool HearsEachOther(NodeId node, Micros now) const;
  [[nodiscard]] bool Stalled(NodeId node) const;

  NodeId self_;
  std::vector<NodeId> peers_;
  Members members_;
  Timing timing_;
  Micros began_;
  Micros own_sync_ = 0;
  NodeMap<Peer> known_;
};

}  // namespace cairn::paxos
