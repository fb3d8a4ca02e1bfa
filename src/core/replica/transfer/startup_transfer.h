#pragma once
// Fetches what a node needs before it can replay its chain: lost blocks at or above its state, and
// the damaged parts of its base. If the peers have pruned these, it installs their base instead.
// Meanwhile it serves its own blocks and parts, because the peers may be damaged too. It never
// votes, and sends no heartbeat. See docs/internals/recovery.md for the steps of a start.
//
// A lost block that was not known as decided may exist nowhere else, and the node must not vote
// without it (R2). The node then gives up its incarnation (R7), but only while it hears a leader
// with a majority: that leader needs neither the block nor this node, and lets the node rejoin. The
// same holds for an old copy of a directory, whose requests the peers reject.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "core/paxos/election.h"
#include "core/replica/effects.h"
#include "core/replica/fencing/peer_run_tracker.h"
#include "core/replica/transfer/file_fetch.h"
#include "core/replica/transfer/repair.h"

namespace cairn::replica {

class StartupTransfer {
 public:
  struct Options {
    Incarnation incarnation = 0;
    Stamp stamp;  ///< Sent with every message.
    Hash era = {};
    ClusterVersion supported_version = kNewestVersion;
    std::vector<NodeId> peers;  ///< Not empty.
    LedgerHead head;
    std::vector<Hole> holes;
    Base base;  ///< Its hash is zero if the file can't be opened.
    /// The lowest slot that the replay reads. If empty, only the base is repaired.
    std::optional<Slot> replay_from;
    /// Returns the hash of the ledger's block at the slot, or nothing if that block can't be read.
    std::function<std::optional<Hash>(Slot)> read_hash;
  };
  enum class Outcome : std::uint8_t {
    kComplete,       ///< The ledger and its base have all that the replay needs.
    kNewBase,        ///< The last write installs a later base.
    kGiveUp,         ///< The node must set its ledger aside, and take a new incarnation.
    kChainMismatch,  ///< The peers' base contradicts a decided block of this node.
  };

  /// Returns whether a replay from slot `replay_from` would hit one of these holes.
  [[nodiscard]] static bool LacksBlocks(std::span<const Hole> holes,
                                        std::optional<Slot> replay_from) {
    return replay_from && !holes.empty() && holes.back().last >= *replay_from;
  }

  StartupTransfer(Options options, Micros now);

  /// Starts to fetch the base, whose file can't be opened. If the file `exists`, only its index is
  /// fetched at first (FileStep::Kind::kRepairIndex), so that its intact parts are kept.
  void OnUnreadableBase(bool exists);
  /// Starts to fetch the damaged parts, if any, of the base's file, which is open.
  void OnDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts);

  void Step(const Inbound& inbound, Micros now);
  /// See StateTransfer::OnMessageProgress.
  void OnMessageProgress(NodeId peer, Micros time) { arrivals_.Record(peer, time); }
  void Tick(Micros now);
  /// Returns effects in `write`, `after_sync`, `serve`, `serve_parts` and `file`. Carry them out
  /// before calling any function other than OnDurable and OnFileStored.
  [[nodiscard]] Effects TakeEffects();
  /// Reports that the write is committed. A repair can change the head and close further holes.
  void OnDurable(const LedgerHead& head, std::vector<Hole> holes);
  /// Completes FileStep::Kind::kFinish: the file is durable, and has this block at its slot.
  void OnFileStored(BlockPtr block);

  /// Returns nothing while the transfer continues. Call after the effects are carried out.
  [[nodiscard]] std::optional<Outcome> outcome() const;
  /// Returns whether a peer has recently reported that this node's disk is stale (R7).
  [[nodiscard]] bool IsReportedStale() const;
  [[nodiscard]] const Stamp& stamp() const { return options_.stamp; }
  [[nodiscard]] const Repair& repair() const { return repair_; }
  /// Returns the checkpoint fetch in progress, if any.
  [[nodiscard]] const std::optional<FileFetch>& fetch() const { return fetch_; }

 private:
  [[nodiscard]] bool LacksBlocks() const {
    return LacksBlocks(repair_.holes(), options_.replay_from);
  }
  /// Returns the slot that a peer's base must exceed to replace what is missing.
  [[nodiscard]] Slot HighestMissing() const;
  [[nodiscard]] bool MustGiveUp() const;
  void OnHeartbeat(NodeId from, const paxos::Heartbeat& heartbeat);
  void OnFetch(NodeId from, const paxos::Fetch& fetch);
  void OnBlocks(const paxos::Blocks& blocks);
  void OnPart(NodeId from, const Part& part);
  void RequestBlocks();
  void ChooseLaterBase();
  void InstallStoredBase();

  Options options_;  // `head` tracks the ledger.
  Micros now_;
  Effects effects_;
  std::optional<Outcome> outcome_;

  PeerRunTracker run_tracker_{paxos::Timing().silence};
  std::map<NodeId, std::uint64_t> run_ids_;
  std::map<NodeId, ClusterVersion> supported_versions_;  // From each peer's last heartbeat.
  Slot max_peer_base_ = 0;                               // The highest base in any heartbeat.
  Micros first_stale_report_ = 0;
  std::optional<Micros> last_stale_report_;
  // During this period a leader with a majority was heard, and no missing data arrived.
  Micros leader_seen_from_ = 0;
  Micros leader_seen_until_ = 0;

  ArrivalTracker arrivals_;
  Repair repair_;
  NodeId block_peer_ = 0;  // The peer with the block request in flight, or 0.
  Micros next_block_request_ = 0;
  std::size_t next_peer_ = 0;
  std::size_t unanswered_ = 0;  // Requests since the last useful block.

  bool lacks_base_ = false;
  bool base_exists_ = false;
  bool lacks_index_ = false;  // The next index that arrives repairs the existing file.
  Micros next_base_request_ = 0;
  std::map<NodeId, Base> offers_;
  Base bad_offer_;               // An offer whose file had a different block.
  std::set<NodeId> part_peers_;  // The peers that understand FetchPart.
  std::optional<FileFetch> fetch_;
  BlockPtr stored_block_;  // The block of a later base whose file is durable.
};

}  // namespace cairn::replica
