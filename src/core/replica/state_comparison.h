#pragma once
// Compares this node's state with the states of its peers, so that a wrong state is found although its
// checksums hold. All digests travel in heartbeats, and each names its block by hash.
//
// C1: a node digests the outcomes of the blocks of each second of block time. So a request that has another
// outcome at one node is noticed within about a second.
// C2: a node asks for a round after its start, after a difference, regularly, and for `verify --cluster`. The
// leader then names a slot, and each node hashes its whole state at that slot in the background. A node that
// misses the slot, or finds no majority, asks again with exponential backoff.
// C3: a node stops and rebuilds its state only if a majority of the voters, and at least two, have the same
// other digest. Every other difference is reported until the two whole states are equal. A node whose state
// differs from a voter's serves no keys until a majority confirms it.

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
  /// A peer whose state is not this node's.
  struct Difference {
    Slot slot = 0;             ///< The newest slot at which they have differed.
    Micros since = 0;          ///< When that was first noticed.
    bool is_outvoted = false;  ///< A majority confirms this node. If false, either may be wrong.
  };

  /// `core` is not owned.
  explicit StateComparison(Core& core);

  /// Asks for a comparison of a state that is captured after this call.
  void Request();
  void OnApplied(const Block& block, std::span<const kv::Outcome> outcomes);
  void OnHeartbeat(const paxos::Heartbeat& heartbeat);

  /// Whether the state must be captured before the next block is applied.
  [[nodiscard]] bool IsDue() const;
  /// Starts a hashing if IsDue, and returns whether it did. The driver must then call OnHashed.
  [[nodiscard]] bool BeginHashing();
  /// Takes the result of kv::DigestState, or nothing if the state could not be read.
  void OnHashed(std::optional<std::uint64_t> digest);

  /// Compares the digests, starts a round if one is wanted, and returns what the next heartbeats carry.
  [[nodiscard]] paxos::StateDigests Beat();

  /// Whether this node must rebuild its state.
  [[nodiscard]] bool is_outvoted() const { return is_outvoted_; }
  /// Whether a voter's state differs from this node's, and no majority confirms this one.
  [[nodiscard]] bool IsDisputed() const;
  /// Whether a comparison that began after `time` has found the node's whole state equal to this node's.
  [[nodiscard]] bool IsEqualSince(NodeId node, Micros time) const {
    return node != core_.options.self && equal_.contains(node) && equal_.at(node).began > time;
  }
  /// Returns the differences to report. One without a verdict first waits a moment for the other voters.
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
    Micros began = 0;
  };

  /// Returns null unless the node is a peer that is heard.
  [[nodiscard]] const paxos::StateDigests* DigestsOf(NodeId node) const;
  [[nodiscard]] bool AnyPeerHas(bool paxos::StateDigests::* flag) const;
  void CompareOutcomes(const paxos::BlockDigest& of_peer);
  /// Compares the peers' digests of the same block with `own`. Returns whether a majority has `own`.
  bool Compare(Subject subject, const OwnDigest& own);
  void OnStateConfirmed();
  [[nodiscard]] bool WantsRound() const;
  void Join(const Ballot& ballot, Micros round, Slot slot);
  void BackOff();

  Core& core_;

  std::optional<Micros> second_;    // The second of block time of the last applied block.
  bool has_whole_second_ = false;   // False if this process run has missed blocks of that second.
  std::deque<OwnDigest> outcomes_;  // One for each recent second, newest first.

  Ballot round_ballot_;
  Micros round_ = 0;
  Slot round_slot_ = 0;
  bool awaits_slot_ = false;
  Slot beat_tip_ = 0;  // The tip at the last heartbeat.
  std::optional<Hashing> hashing_;
  Hashing hashed_;  // The last one that has succeeded.
  Micros hash_time_ = 0;
  bool is_confirmed_ = false;  // Whether a majority has `hashed_`.

  std::uint64_t requested_ = 1;  // The start is the first request.
  std::uint64_t confirmed_request_ = 0;
  Micros confirmed_at_;
  unsigned attempts_ = 0;
  Micros retry_at_ = 0;

  std::map<NodeId, Hashing> equal_;  // The last whole state that each peer had too.
  std::map<NodeId, Difference> differences_;
  std::uint64_t difference_count_ = 0;
  bool is_outvoted_ = false;
};

}  // namespace cairn::replica
