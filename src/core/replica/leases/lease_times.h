#pragma once
// How the ages of leases (lease_clock.h) outlast a leader, from cluster version 2 on. Nothing of this
// is written to a disk or to the chain, and nodes tell each other only durations.
//
//   L1  Each node has a lease time, which runs with its monotonic clock while a leader serves leases,
//       and stands otherwise. A follower's runs only while it hears the leader whose ages it has.
//   L2  The Probe that confirms keep-alives names their leases. The leader sets their ages to 0 before
//       it sends the Probe, and a follower before it answers.
//   L3  A new leader that has applied what it adopted asks all nodes for their ages. A node answers once
//       it has durably accepted the leader's log. For each lease the leader takes the greatest age that
//       a quorum of the answers reaches. Until then it answers no call about leases and ends none.
//   L4  A follower asks the leader for its ages: after an election, after a restart, and whenever its
//       lease time has stood. They replace its own, except where L2 has renewed one since it asked. It
//       asks again as soon as a heartbeat shows that the leader has heard it since the question. Only
//       after the loss of a large answer does it also wait, for pauses that double up to 10 s.
//   L5  A node with all ages of the leader of ballot b covers b. In L3, if a node has vouched for
//       keep-alives only below b, the answer of a node that covers b stands for its own.
//   L6  A node knows no age when it starts, and none until the chain has admitted its incarnation (R7).
//   L7  A node that learns that a voter has come or gone forgets all ages, unless it serves them. A leader
//       changes the voters only while it serves.
//
// No lease ends early. Call an age safe for a keep-alive if it is at most the real time since the client
// sent it. A safe age stays safe: no lease time runs faster than real time, a message only makes the
// age in it too small, and forgetting sets an age to 0. A keep-alive is confirmed when a quorum has a
// safe age for it (L2). Each of these nodes did so before it promised a higher ballot, and one of them
// is in the quorum from which a later leader takes the age (L3). So a leader's ages are safe for all
// that its own and lower ballots confirm. They are then safe wherever they replace others (L4, L5).
// A node's age is safe for the grant, too, because the node has first applied it.
//
// Quorums before and after one change of the voters share a node, as above. If more changes lie between a
// keep-alive and the new leader, each node that has accepted that leader's log knows the first of them as
// decided (R12), and has forgotten its older ages (L7).
//
// An end that an older leader has sealed either stands in the adopted log, and the lease is gone
// before a keep-alive is answered, or it can never be decided: a quorum has accepted a newer log (L3).
//
// A lease ends late by the time in which the lease times stood. It ends later, at most by its full time,
// if every quorum that answers has a node that has missed something and that L5 does not excuse: one that
// restarted or was cut off, and has not asked a leader since.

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

  /// The replica's clock has moved.
  void Advance();
  /// Decides whether the lease time runs (L1), and repeats questions. `supported`: this node leads with a
  /// quorum behind it.
  void Tick(bool supported);
  /// Does what the events of a turn have made possible.
  void Run();
  void OnStopLeading();

  /// Whether this node leads and knows the ages.
  [[nodiscard]] bool Serves() const { return core_.leader && serves_; }
  /// As LeaseClock::Look, but only a node that serves gets ends.
  [[nodiscard]] std::vector<api::LeaseEnd> Look(std::size_t most);
  /// As LeaseClock::Answer. Requires: Serves().
  [[nodiscard]] std::vector<api::LeaseState> Answer(const api::LeaseCall& call);
  void Withdraw(const std::function<bool(api::LeaseId)>& is_sealed) { clock_.Withdraw(is_sealed); }

  /// L2: this node is about to vouch for keep-alives in the ballot that it has promised.
  void Vouch(std::span<const api::LeaseId> renewed);
  void OnAskAges(NodeId from, const AskAges& ask);
  void OnTellAges(NodeId from, Incarnation incarnation, const TellAges& told);

 private:
  /// The open question for one page: a leader's to all nodes, or a follower's to its leader.
  struct Question {
    AskAges ask = {};
    Micros asked_at = 0;
    Micros again_at = 0;
    Micros pause = 0;
    std::set<NodeId> awaited = {};            // L3: who will probably answer
    std::map<NodeId, TellAges> answers = {};  // L3
    Micros enough_at = ~Micros{0};            // L3: when a quorum had answered
    std::set<api::LeaseId> renewed = {};      // L4
  };
  /// The leader whose ages a follower has, or asks for.
  struct Source {
    Ballot ballot = {};
    Slot decided = 0;   // the follower asks when it has applied as much, and so knows the leases
    Micros heard = 0;   // when a heartbeat came,
    Micros sent = 0;    // and when it left, by the leader's clock
    bool done = false;  // all pages have come
  };

  [[nodiscard]] bool IsShared() const { return core_.machine->version() >= kSecondVersion; }
  void CheckAdmission();
  void CheckVoters();
  [[nodiscard]] TellAges Tell(const AskAges& ask) const;
  void Ask(const Ballot& ballot, api::LeaseId from);
  /// Gives each lease of the open question the greatest age that `enough` of the pages reach. Returns
  /// the id at which the next question begins; 0: no lease is left.
  api::LeaseId TakeAges(const std::vector<const AgePage*>& pages, std::size_t enough);

  // A new leader (L3).
  void BeginToServe();
  void Gather();
  bool HasEnough();
  api::LeaseId Merge();

  // A follower (L4).
  /// Whether the lease time may run.
  bool Follow();
  void AskLeader(api::LeaseId from);
  void TakePage(const AgePage& page);

  Core& core_;
  LeaseClock clock_;
  Micros time_ = kGreatestAge;       // the lease time; no age reaches back beyond its 0
  Micros led_until_ = kGreatestAge;  // the lease time at the last sign of a working leader
  Micros advanced_at_;
  Slot voters_changed_;  // as L7 last saw it
  bool runs_ = true;
  bool serves_ = false;
  bool admitted_ = false;
  Ballot covers_;
  Ballot vouched_;
  // Leases whose age was set since the clock was read. A message may have come after that reading, so
  // the step to the next one does not count for them.
  std::vector<api::LeaseId> just_set_;
  std::optional<Question> question_;
  std::optional<Source> source_;
  std::optional<AskAges> asked_;  // a new leader's question, until this node has accepted its log
  std::map<NodeId, AskAges> early_;  // each follower's last question, until this leader serves
};

}  // namespace cairn::replica
