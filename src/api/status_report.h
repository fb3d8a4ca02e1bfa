#pragma once
// What a node tells people about itself: status, printQueue.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/node_condition.h"
#include "api/node_state.h"
#include "base/common/ballot.h"
#include "base/common/members.h"
#include "base/common/retention.h"
#include "base/common/signers.h"
#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::api {

struct ReplicaStatus {
  NodeId node = 0;
  NodeRole role = NodeRole::kUnknown;
  Ballot ballot;  ///< The ballot of the leader that it follows or is.
  Ballot promised;
  Ballot accepted;  ///< The ballot in which it accepted its log.
  Slot decided = 0;
  Slot applied = 0;
  Slot tip = 0;
  Hash tip_hash;
  NodeId leader = 0;      ///< 0: none known.
  bool quorum = false;    ///< It leads with a quorum behind it, or hears a leader that does.
  std::size_t heard = 0;  ///< Voters that it hears and that hear it, itself included.
  std::vector<NodeId>
      missing;        ///< Voters that it does not hear (while forming: it waits for them).
  Slot goal = 0;      ///< The greatest slot that a node it hears knows as decided.
  Slot lost = 0;      ///< Decided blocks that its disk has lost and that are fetched again.
  Micros ahead = 0;   ///< How far the newest block's time is ahead of this node's clock.
  bool full = false;  ///< Its disk is full: it takes no new blocks.
  /// Microseconds by which this node's clock is ahead of a quorum's; negative if it is behind, and 0 without
  /// a quorum.
  std::int64_t skew = 0;
  std::string words;                       ///< The situation as a sentence for a person.
  ClusterVersion version = kFirstVersion;  ///< The cluster version that it has applied.
  ClusterVersion speaks = kFirstVersion;   ///< The greatest one that its program runs.
  /// The greatest one that all nodes run; 0 if it does not hear them all.
  ClusterVersion all_speak = 0;
  bool leaving =
      false;          ///< It is about to stop. Only its own doors learn this; others read `words`.
  Slot base = 0;      ///< The blocks below it are pruned; 0: none is.
  Slot installs = 0;  ///< The slot of the checkpoint that it fetches as its base; 0: none.
  std::uint32_t parts = 0;          ///< The parts of that checkpoint; 0 until its index is here.
  std::uint32_t parts_here = 0;     ///< Those that it has fetched.
  std::uint32_t lost_parts = 0;     ///< Parts of its own base that are damaged and fetched again.
  RetentionPolicy policy = {};      ///< By the blocks that it has applied, like the next two slots.
  Slot pending = 0;                 ///< The checkpoint that waits for its kPrune; 0: none.
  Slot agreed = 0;                  ///< The newest one that has it; the base moves there. 0: none.
  std::uint64_t pending_bytes = 0;  ///< Of its file of the pending checkpoint; 0: it has none.
  std::uint64_t base_bytes = 0;     ///< Of the file of its base.
  /// What the next step of pruning waits for, such as "a compaction to revision 17"; empty: nothing.
  std::string pruning_waits = {};
  std::size_t voters = 0;  ///< Of its table; 0: its program does not say.
  Slot removed = 0;        ///< The slot at which it was removed from the cluster; 0: it was not.
  /// This node if its disk is full, and all voters with full disks if the cluster refuses writes for that
  /// reason. Only the node's own ports get this field.
  std::vector<NodeId> out_of_space = {};
  /// The other node that `words` is about, or 0. Only the node's own log gets this field.
  NodeId situation_peer = 0;
  StuckLinks stuck = {};  ///< Only the node itself has this field. Its clients get a note.
  /// Why the node can't serve every request, even if it follows a leader; empty if it can.
  std::string obstacle = {};
};

/// What a node last heard of a peer that it is connected with.
struct PeerProgress {
  NodeId node = 0;
  /// 0 while the chain gives it a vote of which it may not know yet, so that no client counts that vote.
  Incarnation incarnation = 0;
  Slot decided = 0;
  ClusterVersion speaks = kFirstVersion;

  friend bool operator==(const PeerProgress&, const PeerProgress&) = default;
};

/// The members, as one node knows them.
struct MembersStatus {
  /// By its decided blocks. While `changed` is 0 the addresses are those of its own file. It has no entry
  /// if the node's program does not report it. The node's own role is that of its entry.
  Members table = {};
  /// What the open change, or else a joining node, waits for, such as "node 4 to catch up"; empty:
  /// nothing. The leader knows it best.
  std::string waits = {};
  std::vector<PeerProgress> linked = {};  ///< Ascending.

  friend bool operator==(const MembersStatus&, const MembersStatus&) = default;
};

/// One waiting request, for printQueue.
struct QueueEntry {
  std::string what;       ///< "put key", "get key".
  std::string waits_for;  ///< "a place in a block", "a quorum for slot 7", "the leader 3", …
};

/// The state of one link of a node.
struct LinkStatus {
  NodeId peer = 0;
  LinkState state = LinkState::kUnknown;
};

/// Bytes in a node's data directory. All are 0 if the node's program does not report them.
struct DiskUse {
  std::uint64_t ledger = 0;
  std::uint64_t state = 0;
  std::uint64_t versions = 0;
  std::uint64_t history = 0;
  std::uint64_t checkpoints = 0;
  std::uint64_t total = 0;  ///< The sum of these five.
  std::uint64_t live = 0;   ///< About what a checkpoint of the present state would take.

  friend bool operator==(const DiskUse&, const DiskUse&) = default;
};

/// How far a node has compared its state with the others (core/replica/state_comparison.h). The counts begin
/// with the process run.
struct ComparisonStatus {
  /// The start and each StatusCall::compare count as a request. 0: the release compares no states.
  std::uint64_t requested = 0;
  std::uint64_t confirmed =
      0;                  ///< The last request after which a majority has confirmed its state.
  std::uint64_t age = 0;  ///< Seconds since the last confirmation, or else since the start.
  std::uint64_t differences = 0;   ///< How often it has found that a peer's state differs.
  std::uint64_t hashed_bytes = 0;  ///< The progress of a comparison that is under way.
  bool is_disputed = false;        ///< A voter's state differs, and no majority confirms this one.

  friend bool operator==(const ComparisonStatus&, const ComparisonStatus&) = default;
};

/// The notes of a status on which clients act. The numbers are part of the protocol.
enum class NoteCode : std::uint8_t {
  // Injected faults.
  kDelay = 1,
  kHoldAccepted = 2,
  kHoldPromise = 3,
  kHoldDecided = 4,
  kPause = 5,
  kCrashBefore = 6,
  kCrashAfter = 7,
  kSlowDisk = 8,
  kFullDisk = 9,
  kFakeSync = 19,
  // Other conditions.
  kLostProofs = 10,
  kErasing = 11,  ///< Pruned values are being erased. The list of files changes with the progress.
  kLeftovers = 12,         ///< Some files may keep pruned values.
  kArchiveOnly = 13,       ///< The archive is all that kLeftovers lists.
  kDivergence = 14,        ///< A proof or a head has shown a difference that may still last.
  kNoClusterKey = 15,      ///< A joining node gets no vote, because of this voter's cluster file.
  kCheckpointFailed = 16,  ///< The node could not write the pending checkpoint.
  kStatesDiffer = 17,      ///< The comparison of states has found a difference that still lasts.
  kLostFiles =
      18,  ///< Files of the data directory have lost their names, so the node does not vote.
  kUserClash = 20,  ///< A user has the name, key or token of a file client, and is ignored.
};

/// The value is the text of the note, except for the three codes about pruned values, where it lists files.
using CodedNotes = std::map<NoteCode, std::string>;

inline constexpr std::size_t kMaxDifferences = 32;

struct StatusReport {
  ReplicaStatus replica;
  Incarnation incarnation = 0;
  std::vector<LinkStatus> links;
  std::uint64_t dropped = 0;   ///< Messages that were not understood or not for this cluster.
  Slot verified = 0;           ///< Old blocks that were read and verified since the node started.
  std::uint64_t sessions = 0;  ///< Client sessions that the node's state remembers.
  /// The most processor time, in microseconds, that one turn of the node's loop has taken since the
  /// node started: a turn that was too long at night is still visible in the morning.
  std::uint64_t longest_turn = 0;
  std::vector<std::string> notes;  ///< What else a person should know, a sentence each.
  std::optional<Hash> formed;      ///< Hash of block 1, once it is known as decided.
  std::string cluster_key;         ///< Who has it can check proofs; empty: nobody signs yet.
  Signers signers;                 ///< Who signs heads of the history now.
  /// Seconds since the last backup that the node was told of, or else since the cluster formed.
  std::optional<std::uint64_t> backup_age;
  Slot backup_slot = 0;  ///< The last slot of that backup; 0: there was none.
  Hash era = {};         ///< The hash of the block of the last restore or recovery; zeros: none.
  DiskUse disk = {};
  /// The last checkpoint at which its digest was not the quorum's, so that it rebuilt its state; 0: none.
  Slot differed = 0;
  MembersStatus members = {};
  MemberAddress listens =
      {};  ///< Its own entry in its cluster file, as it runs; no host: not reported.
  /// Where its cluster file differs from the table, a sentence each; kMaxDifferences at most.
  std::vector<std::string> differences = {};
  Hash clients = {};  ///< The digest of the clients that the node admits; zeros: not reported.
  CodedNotes coded_notes = {};  ///< Each of these also appears in `notes`.
  ComparisonStatus comparison = {};

  /// Adds `text` to the coded notes, and `prefix` + `text` to the notes.
  void AddNote(NoteCode code, const std::string& text, std::string_view prefix = {}) {
    notes.push_back(std::string(prefix) + text);
    coded_notes[code] = text;
  }
};
}  // namespace cairn::api
