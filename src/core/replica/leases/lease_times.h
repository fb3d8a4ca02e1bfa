#pragma once
// Carries the ages of leases (lease_clock.h) across leader changes, from cluster version 2 on.
// Nothing here is written to disk or to the chain, and nodes exchange only durations.
//
//   L1  Each node has a lease time, which follows its monotonic clock while a leader serves leases
//       and pauses otherwise. A follower's runs only while it hears the leader whose ages it has.
//   L2  The Probe that confirms keep-alives names their leases. The leader resets their ages before
//       it sends the Probe, and a follower before it answers; they thereby vouch for them.
//   L3  A new leader that has applied its adopted log asks all nodes for their ages. A node answers
//       once it has durably accepted that log. For each lease the leader takes the greatest age
//       that a quorum of the answers reaches. Until then it answers no lease call and revokes none.
//   L4  A follower asks the leader for its ages after an election, after a restart, and whenever
//       its lease time has paused. They replace its own, except those that L2 has reset since the
//       query. It retries once a heartbeat shows that the leader has heard it since the query. Only
//       after the loss of a large answer does it also back off, doubling up to 10 s.
//   L5  A node that has all ages of the leader of ballot b covers b. In L3, the answer of a node
//       that covers b replaces the answer of a node that has vouched only in ballots below b.
//   L6  A node knows no ages at its start, nor until the chain has admitted its incarnation (R7).
//   L7  A node that learns that a voter was added or removed forgets all ages, unless it serves
//       them. A leader changes the voters only while it serves.
//
// No lease expires early. Call an age safe for a keep-alive if it is at most the real time since
// the client sent the keep-alive. A safe age stays safe: no lease time runs faster than real time,
// a message's delay only makes its ages too small, and forgetting sets an age to 0. A keep-alive is
// confirmed when a quorum has a safe age for it (L2). Each of these nodes had it before promising a
// higher ballot, and one of them is in the quorum from which a later leader takes the age (L3). So
// a leader's ages are safe for all keep-alives confirmed in its own or a lower ballot, and stay
// safe where they replace other ages (L4, L5). An age is also safe for the grant, because the node
// has applied the grant first.
//
// The quorums before and after one change of voters also intersect. If several changes lie between
// a keep-alive and the new leader, each node that has accepted that leader's log knows the first
// change as decided (R12), and has forgotten its older ages (L7).
//
// A revoke sealed by an older leader is either in the adopted log, so the lease is gone before a
// keep-alive is answered, or can never be decided, because a quorum has accepted a newer log (L3).
//
// A lease expires late by the time for which the lease times were paused. It expires later still,
// by at most its TTL, if every quorum that answers includes a node that restarted or was cut off,
// has not queried a leader since, and whose answer L5 does not replace.

#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "core/replica/core.h"
#include "core/replica/leases/lease_clock.h"
#include "core/replica/leases/lease_messages.h"

namespace cairn::replica {

class LeaseTimes {
 public:
  /// `core` is not owned.
  explicit LeaseTimes(Core& core);

  /// Advances the lease time. Call it whenever the replica's clock moves.
  void Advance();
  /// Decides whether the lease time runs (L1), and retries queries. `supported` means that this
  /// node leads with the support of a quorum.
  void Tick(bool supported);
  /// Takes the steps that the events of this turn have made possible.
  void MakeProgress();
  void OnStopLeading();

  /// Whether this node leads and knows the ages.
  [[nodiscard]] bool IsServing() const { return core_.leader && is_serving_; }
  /// Like LeaseClock::CollectExpired, but returns no leases unless IsServing().
  [[nodiscard]] std::vector<api::LeaseRevoke> CollectExpired(std::size_t budget);
  /// Like LeaseClock::Answer. Requires: IsServing().
  [[nodiscard]] std::vector<api::LeaseState> Answer(const api::LeaseCall& call);
  void WithdrawRevokes(const std::function<bool(api::LeaseId)>& is_sealed) {
    clock_.WithdrawRevokes(is_sealed);
  }

  /// L2: renews the leases. Call it before confirming their keep-alives in the promised ballot.
  void Vouch(std::span<const api::LeaseId> renewed);
  void OnAskAges(NodeId from, const AskAges& ask);
  void OnTellAges(NodeId from, Incarnation incarnation, const TellAges& reply);

 private:
  /// The open query for one page: from a leader to all nodes, or from a follower to its leader.
  struct Query {
    AskAges ask = {};
    Micros asked_at = 0;
    Micros retry_at = 0;
    Micros retry_interval = 0;
    std::set<NodeId> awaited = {};            // L3: the nodes that are expected to answer
    std::map<NodeId, TellAges> answers = {};  // L3
    Micros quorum_at = ~Micros{0};            // L3: when a quorum had answered
    std::set<api::LeaseId> renewed = {};      // L4: leases kept alive since the query
  };
  /// The leader whose ages a follower has, or asks for.
  struct Source {
    Ballot ballot = {};
    Slot decided = 0;     // The follower applies this slot first, so that it knows the leases.
    Micros heard_at = 0;  // When a reference heartbeat arrived.
    Micros sent_at = 0;   // When that heartbeat was sent, by the leader's clock.
    bool done = false;    // All pages have arrived.
  };

  [[nodiscard]] bool SharesAges() const { return core_.machine->version() >= kSecondVersion; }
  void CheckAdmission();
  void CheckVoters();
  [[nodiscard]] TellAges MakeReply(const AskAges& ask) const;
  void BeginQuery(const Ballot& ballot, api::LeaseId from);
  /// Sets each lease of the open query to the greatest age that `quorum_size` pages reach. Returns
  /// the id at which the next query begins, or 0 if no lease is left.
  api::LeaseId AdoptAges(const std::vector<const AgePage*>& pages, std::size_t quorum_size);

  // A new leader (L3).
  void StartServing();
  void GatherAges();
  bool HasEnoughAnswers();
  api::LeaseId MergeAnswers();

  // A follower (L4).
  /// Queries the leader if necessary. Returns whether the lease time may run.
  bool SyncWithLeader();
  void AskLeader(api::LeaseId from);
  void AdoptPage(const AgePage& page);

  Core& core_;
  LeaseClock clock_;
  Micros time_ = kMaxLeaseAge;           // The lease time; starts high enough to subtract any age.
  Micros last_led_time_ = kMaxLeaseAge;  // The lease time at the last sign of a working leader.
  Micros advanced_at_;
  Slot voters_changed_;  // L7: the last value seen.
  bool is_running_ = true;
  bool is_serving_ = false;
  bool admitted_ = false;
  Ballot covers_;
  Ballot vouched_;
  // Leases whose age was set since the clock was last read. Their message may have arrived after
  // that reading, so the next clock step must not age them.
  std::vector<api::LeaseId> just_set_;
  std::optional<Query> query_;
  std::optional<Source> source_;
  std::optional<AskAges> leader_query_;  // Held until this node has accepted that leader's log.
  std::map<NodeId, AskAges> deferred_queries_;  // From followers; held until this leader serves.
};

}  // namespace cairn::replica
