#pragma once
// Detects peers whose disk has lost commits (R7). A restored backup or a copy of a data directory
// is valid but old. Nothing in it shows the loss, but the other nodes can see it.
//
// Every message carries a stamp: the sender's run id (random for each process start), its ledger's
// commit count at that start, and the count now. Each run on a directory starts with all commits of
// the earlier runs. So a run that starts with fewer commits than an earlier run reached has lost
// some and must not vote, and any node that relied on a lost vote must be able to stop it. Nothing
// else may stop a node, or a copy running elsewhere could shut down the original:
//
//   - A run is compared with earlier accepted runs only until it is first accepted. So the suspect
//     is always the new run, never the one that has been heard all along. A suspect is rejected,
//     and a run that was never accepted is no evidence against others.
//   - While one run is active, other runs of the same incarnation are rejected, so two processes
//     can't both act as one node. A restarted node is accepted once its previous run is silent.
//   - A suspicion names the suspect run. Other runs ignore it, so it is harmless if misdelivered.
//   - One message proves nothing. A run counts as evidence from its second message on, and a jump
//     in its commit count once three messages in a row agree. A small increase counts at once,
//     because it may come with the run's last vote, but is discarded if the run continues for a
//     while without reaching it. A suspected node gives up its incarnation only after the peer has
//     confirmed the suspicion on request (suspicion_tracker.h).
//
// A stale node goes undetected until it hears from a node that has seen its later stamps. But every
// node that relied on a vote has seen that vote's stamp, and reports it in its own messages.

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/common/stamp.h"
#include "base/common/types.h"

namespace cairn::replica {

/// Whether a peer's `seen` indicates that the run which began with `start_stamp` has lost commits.
[[nodiscard]] bool IndicatesStaleDisk(const SeenStamp& seen, Incarnation incarnation,
                                      const Stamp& start_stamp);

class PeerRunTracker {
 public:
  /// A run counts as gone after it has been silent for `timeout`.
  explicit PeerRunTracker(Micros timeout) : timeout_(timeout) {}

  enum class Verdict {
    kAccepted,
    kSuspect,    ///< The run started with fewer commits than an earlier run had reached.
    kDuplicate,  ///< Another run of the same incarnation is active.
  };
  /// Records the stamp of a message, and returns whether to accept the message.
  Verdict OnMessage(NodeId from, Incarnation incarnation, const Stamp& stamp, Micros now);
  /// Returns what to send to the node about its last heard incarnation: the run with the most
  /// commits, and the suspect run if there is one.
  [[nodiscard]] SeenStamp SeenStampOf(NodeId node) const;
  /// Returns the evidence against the run of `stamp`, which may be new; empty if there is none.
  [[nodiscard]] SeenStamp SeenStampForRun(NodeId node, Incarnation incarnation,
                                          const Stamp& stamp) const;
  /// Returns the id of the run that is currently accepted, or 0 if there is none.
  [[nodiscard]] std::uint64_t ActiveRunId(NodeId node, Incarnation incarnation, Micros now) const;

 private:
  /// An implausibly high commit count, and how many messages in a row agreed on it.
  struct Jump {
    std::uint64_t commits = 0;
    int confirmations = 0;
  };
  struct Run {
    Stamp stamp;                     // With the greatest trusted commit count.
    Jump jump = {};                  // Not trusted yet.
    std::uint64_t max_reported = 0;  // The greatest count reported since stamp.commits was set.
    Micros contradicted_at = 0;      // When a smaller count was first reported since then.
    Micros last_message_at = 0;
    bool is_confirmed = false;  // Two messages have agreed on the count at the start.
    bool is_suspect = false;
    Micros accepted_at = 0;  // The time of the last accepted message; 0 if none.
  };
  struct RunHistory {
    std::vector<Run> runs;
    std::uint64_t suspect_run_id = 0;  // The suspect that was heard last.
  };

  static Run& FindOrAdd(RunHistory* history, const Stamp& stamp);
  static void RecordStamp(Run* run, const Stamp& stamp, Micros now);
  static void RecordCommits(Run* run, std::uint64_t commits, Micros now);
  static void RecordJump(Run* run, std::uint64_t commits);
  static void SetCommits(Run* run, std::uint64_t commits);
  [[nodiscard]] static const Run* FindMostCommits(const RunHistory& history,
                                                  std::uint64_t excluded_run_id);
  [[nodiscard]] const Run* FindActive(const RunHistory& history, std::uint64_t excluded_run_id,
                                      Micros now) const;

  Micros timeout_;
  std::map<std::pair<NodeId, Incarnation>, RunHistory> histories_;
  std::map<NodeId, Incarnation> last_incarnation_;
};

}  // namespace cairn::replica
