#pragma once
// Fetches what a node needs before it can replay its chain: lost blocks at or above its state, and the
// damaged parts of its base. If the peers have pruned these, it installs their base instead. Meanwhile it
// serves its own blocks and parts, because the peers may be damaged too. It never votes, and sends no
// heartbeat. docs/internals/recovery.md shows its place in a start.
//
// A lost block that was not known as decided may exist nowhere else, and the node must not vote without it
// (R2). The node then gives up its incarnation (R7), but only beside a leader with a majority: that leader
// needs neither the block nor this node, and lets the node rejoin. The same holds for an old copy of a
// directory, whose requests the peers reject.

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
#include "core/replica/fencing/peer_memory.h"
#include "core/replica/transfer/file_fetch.h"
#include "core/replica/transfer/repair.h"

namespace cairn::replica {

class StartupTransfer {
 public:
  struct Options {
    Incarnation incarnation = 0;
    Stamp stamp;  ///< For all its messages.
    Hash era = {};
    ClusterVersion supports = kNewestVersion;
    std::vector<NodeId> peers;  ///< Not empty.
    LedgerHead head;
    std::vector<Hole> holes;
    Base base;  ///< Its hash is zero if the file can't be opened.
    /// The lowest slot that the replay reads. Empty: only the base is repaired.
    std::optional<Slot> needed;
    /// Returns the hash of the ledger's block at the slot, or nothing if that block can't be read.
    std::function<std::optional<Hash>(Slot)> read_hash;
  };
  enum class Outcome : std::uint8_t {
    kComplete,    ///< The ledger and its base have all that the replay needs.
    kNewBase,     ///< The last write installs a later base.
    kGiveUp,      ///< The node must set its ledger aside, and take a new incarnation.
    kOtherChain,  ///< The peers' base contradicts a decided block of this node.
  };

  /// Returns whether a replay from slot `needed` meets one of these holes.
  [[nodiscard]] static bool LacksBlocks(std::span<const Hole> holes, std::optional<Slot> needed) {
    return needed && !holes.empty() && holes.back().last >= *needed;
  }

  StartupTransfer(Options options, Micros now);

  /// The file of the base can't be opened. If it `exists`, only its index is fetched at first
  /// (FileStep::Kind::kRepairIndex), so that its good parts are kept.
  void NoteUnreadableBase(bool exists);
  /// The file of the base is open, and these parts are damaged. There may be none.
  void NoteDamagedBase(checkpoint::IndexPtr index, std::span<const std::size_t> parts);

  void Step(const Inbound& inbound, Micros now);
  /// As StateTransfer::NoteArriving.
  void NoteArriving(NodeId peer, Micros at) { arrivals_.Note(peer, at); }
  void Tick(Micros now);
  /// Uses `write`, `after_sync`, `serve`, `serve_parts` and `file`. Carry them out before the next call of
  /// any other function but the two below.
  [[nodiscard]] Effects TakeEffects();
  /// The write is committed. A repair can change the head, and can close more holes than it fills.
  void OnDurable(const LedgerHead& head, std::vector<Hole> holes);
  /// Ends FileStep::Kind::kFinish: the file is durable, and has this block at its slot.
  void OnFileStored(BlockPtr block);

  /// Empty while the transfer continues. Ask after the effects are carried out.
  [[nodiscard]] std::optional<Outcome> outcome() const;
  /// Whether a peer has lately reported that this disk is stale (R7).
  [[nodiscard]] bool IsAccused() const;
  [[nodiscard]] const Stamp& stamp() const { return options_.stamp; }
  [[nodiscard]] const Repair& repair() const { return repair_; }
  /// The checkpoint that is being fetched, if any.
  [[nodiscard]] const std::optional<FileFetch>& fetch() const { return fetch_; }

 private:
  [[nodiscard]] bool LacksBlocks() const { return LacksBlocks(repair_.holes(), options_.needed); }
  /// A peer's base replaces what is missing if its slot is above this one.
  [[nodiscard]] Slot HighestMissing() const;
  [[nodiscard]] bool MustGiveUp() const;
  void OnHeartbeat(NodeId from, const paxos::Heartbeat& beat);
  void OnFetch(NodeId from, const paxos::Fetch& fetch);
  void OnBlocks(const paxos::Blocks& blocks);
  void OnPart(NodeId from, const Part& part);
  void AskForBlocks();
  void ChooseLaterBase();
  void InstallStoredBase();

  Options options_;  // `head` follows the ledger
  Micros now_;
  Effects effects_;
  std::optional<Outcome> outcome_;

  PeerMemory peer_memory_{paxos::Timing().silence};
  std::map<NodeId, std::uint64_t> runs_;       // the process run of each peer
  std::map<NodeId, ClusterVersion> supports_;  // by each peer's last heartbeat
  Slot greatest_base_ = 0;                     // in any heartbeat
  Micros first_accused_at_ = 0;
  std::optional<Micros> last_accused_at_;
  // A leader with a majority was heard during this period, and nothing that is missing has arrived in it.
  Micros led_from_ = 0;
  Micros led_until_ = 0;

  Arrivals arrivals_;
  Repair repair_;
  NodeId asked_for_blocks_ = 0;  // the peer that owes an answer
  Micros ask_for_blocks_at_ = 0;
  std::size_t next_peer_ = 0;
  std::size_t unanswered_ = 0;  // requests since the last useful block

  bool lacks_base_ = false;
  bool base_exists_ = false;
  bool lacks_index_ = false;  // the next index that arrives is for that existing file
  Micros ask_for_bases_at_ = 0;
  std::map<NodeId, Base> offers_;
  Base false_offer_;          // its file has another block than the offer named
  std::set<NodeId> holders_;  // the peers that understand a FetchPart (V2)
  std::optional<FileFetch> fetch_;
  BlockPtr stored_;  // the block of a later base whose file is durable
};

}  // namespace cairn::replica
