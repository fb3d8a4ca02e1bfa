#pragma once
// Compares this node's state with its peers' states, to detect a wrong state whose checksums are
// valid. All digests travel in heartbeats, and each identifies its block by hash.
//
// C1: a node digests the outcomes of the blocks in each second of block time. So a request with a
// different outcome at one node is noticed within about a second.
// C2: a node requests a round after its start, after a difference, regularly, and for `verify
// --cluster`. The leader then names a slot, and each node hashes its whole state at that slot in
// the background. A node that misses the slot or finds no majority retries with exponential
// backoff.
// C3: a node stops and rebuilds its state only if a majority of the voters, and at least two, agree
// on another digest. Any other difference is reported until the two whole states are equal. A node
// whose state differs from a voter's serves no keys until a majority confirms its state.
// C4: the chain outranks a majority. A node that has just rebuilt its state yields only to a majority
// that includes another rebuilt state. Otherwise it contests the majority, whose nodes then rebuild.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>

#include "api/status_report.h"
#include "core/replica/core.h"

namespace cairn::replica {

class StateComparison {
 public:
  /// Describes a peer whose state differs from this node's.
  struct Difference {
    Slot slot = 0;             ///< The newest slot at which they have differed.
    Micros since = 0;          ///< When the difference was first noticed.
    bool is_outvoted = false;  ///< A majority confirms this node. If false, either may be wrong.
  };

  /// `core` is not owned. `is_rebuilt` is RecoveredState::is_rebuilt.
  StateComparison(Core& core, bool is_rebuilt);

  /// Asks for a comparison of a state that is captured after this call.
  void RequestRound();
  void OnApplied(const Block& block, std::span<const kv::Outcome> outcomes);
  void OnHeartbeat(const paxos::Heartbeat& heartbeat);
  /// Records that the node's checkpoint at `slot` has another digest than a quorum's.
  void OnCheckpointDiffers(NodeId node, Slot slot) { RecordDifference(node, slot, true); }

  /// Whether the state must be captured before the next block is applied.
  [[nodiscard]] bool IsDue() const;
  /// Starts hashing if IsDue(), and returns whether it did. The driver must then call OnHashed.
  [[nodiscard]] bool BeginHashing();
  /// Takes the result of kv::DigestState, or nullopt if the state could not be read.
  void OnHashed(std::optional<std::uint64_t> digest);

  /// Compares digests, starts a round if needed, and returns the digests for the next heartbeats.
  [[nodiscard]] paxos::StateDigests PrepareHeartbeat();

  /// Whether this node must rebuild its state.
  [[nodiscard]] bool is_outvoted() const { return is_outvoted_; }
  /// Returns the node whose rebuilt state has outvoted this node's (C4), or 0.
  [[nodiscard]] NodeId contested_by() const { return contested_by_; }
  /// Whether this node has rebuilt its state, and no majority has confirmed it since.
  [[nodiscard]] bool awaits_confirmation() const { return awaits_confirmation_; }
  /// Whether any member's state is known to differ from this node's.
  [[nodiscard]] bool HasDifference() const { return is_outvoted_ || !differences_.empty(); }
  /// Whether a voter's state differs from this node's, and no majority confirms this node's.
  [[nodiscard]] bool IsDisputed() const;
  /// Whether a comparison that began after `time` found the peer's whole state equal to this one.
  [[nodiscard]] bool IsEqualSince(NodeId node, Micros time) const {
    return node != core_.options.self && last_equal_.contains(node) &&
           last_equal_.at(node).started_at > time;
  }
  /// Returns the differences to report. A new one is withheld briefly unless a majority decides it.
  [[nodiscard]] std::map<NodeId, Difference> Differences() const;
  [[nodiscard]] api::ComparisonStatus Report() const;

 private:
  enum class Subject : std::uint8_t { kOutcomes, kState };
  /// A digest that this node has computed.
  struct OwnDigest {
    Slot slot = 0;
    paxos::BlockDigest digest = {};
  };
  struct Hashing {
    OwnDigest state = {};
    std::uint64_t request = 0;  // The last request that preceded the capture.
    Micros started_at = 0;
  };

  /// Returns null unless the node is a peer that was heard recently.
  [[nodiscard]] const paxos::StateDigests* DigestsOf(NodeId node) const;
  [[nodiscard]] bool AnyPeerHas(bool paxos::StateDigests::* flag) const;
  void CompareOutcomes(const paxos::BlockDigest& peer_digest);
  /// Compares `own` with the peers' digests of the same block. Returns whether a majority agrees.
  bool Compare(Subject subject, const OwnDigest& own);
  void RecordDifference(NodeId node, Slot slot, bool is_outvoted);
  void OnStateConfirmed();
  /// C4: whether the node, which may be this one, has rebuilt its state recently.
  [[nodiscard]] bool IsRebuilt(NodeId node) const;
  [[nodiscard]] bool WantsRound() const;
  void JoinRound(const Ballot& ballot, Micros round, Slot slot);
  void BackOff();

  Core& core_;

  std::optional<Micros> second_;    // The second of block time of the last applied block.
  bool has_whole_second_ = false;   // False if this process run missed blocks of that second.
  std::deque<OwnDigest> outcomes_;  // One for each recent second, newest first.

  Ballot round_ballot_;
  Micros round_ = 0;
  Slot round_slot_ = 0;
  bool awaits_slot_ = false;
  Slot beat_tip_ = 0;  // The tip at the last heartbeat.
  std::optional<Hashing> hashing_;
  Hashing last_hashing_;  // The last successful hashing.
  Micros hash_time_ = 0;
  bool is_confirmed_ = false;  // Whether a majority agrees with last_hashing_.

  std::uint64_t requested_ = 1;  // Startup counts as the first request.
  std::uint64_t confirmed_request_ = 0;
  Micros confirmed_at_;
  unsigned attempts_ = 0;
  Micros retry_at_ = 0;

  std::map<NodeId, Hashing> last_equal_;  // Each peer's last matching whole state.
  std::map<NodeId, Difference> differences_;
  std::uint64_t difference_count_ = 0;
  bool is_outvoted_ = false;

  bool awaits_confirmation_;
  Micros rebuilt_until_ = 0;  // After its confirmation, a rebuilt state counts as such until then.
  bool contests_ = false;
  NodeId contested_by_ = 0;
};

}  // namespace cairn::replica
