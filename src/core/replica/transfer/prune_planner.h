#pragma once
// Decides when a leader seals kCheckpoint and kPrune (P1 and P2 in docs/internals/consensus.md).
//
//   policy      a checkpoint is due                           it may be pruned
//   all         never
//   compacted   after enough bytes of blocks, or after a      once clients have compacted to its
//               compaction if the store has shrunk or the     revision
//               disks are full
//   a period    as soon as there is a new block               once its block is that old
//
// A checkpoint that an admin has forced may be pruned at once. Every node keeps its planner up to
// date, because any node may become the leader.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "core/replica/core.h"
#include "core/replica/disks.h"

namespace cairn::replica {

/// The voters' reports on the pending checkpoint. A voter with a minority digest is not counted.
struct CheckpointVotes {
  Hash digest = {};          ///< The digest that most voters report.
  std::size_t matching = 0;  ///< Voters that have a file with that digest.
  /// Voters that are writing the file, or have yet to apply its block.
  std::size_t in_progress = 0;
  std::size_t failed = 0;  ///< Voters that have passed the block without a file.
  std::size_t absent = 0;  ///< Voters that are disconnected, fenced, or too full to take the block.
  std::size_t quorum = 0;
  bool states_differ = false;  ///< The majority may be wrong, so the blocks must stay (C4).

  [[nodiscard]] bool IsAgreed() const { return matching >= quorum; }
  /// Returns whether the connected voters may still agree.
  [[nodiscard]] bool MayAgree() const { return matching + in_progress >= quorum; }
};

/// `digest` (zeros without a file) and `taking` (still writing it) are this node's own report.
/// Requires: a checkpoint is pending.
[[nodiscard]] CheckpointVotes CountCheckpointVotes(const Core& core, const Hash& digest,
                                                   bool taking);

class PrunePlanner {
 public:
  /// No argument is owned. `block_bytes` is RecoveredState::block_bytes.
  PrunePlanner(const Core& core, const Disks& disks, std::uint64_t block_bytes)
      : core_(core), disks_(disks), block_bytes_(block_bytes) {}

  void OnApplied(const Block& block);
  void SetLiveBytes(std::uint64_t bytes) { live_bytes_ = bytes; }

  /// Returns whether a checkpoint is due, given the last one's size. Requires: none is pending.
  [[nodiscard]] bool IsDue(std::uint64_t last_bytes) const;
  /// Returns the pending checkpoint's kPrune, or a kCheckpoint that replaces it, if either is due.
  [[nodiscard]] std::optional<Request> NextRecordForPending(const CheckpointVotes& votes);
  /// Describes what the pending checkpoint waits for, for api::ReplicaStatus.
  [[nodiscard]] std::string DescribeWait(const CheckpointVotes& votes) const;

 private:
  [[nodiscard]] bool PolicyAllows() const;

  const Core& core_;
  const Disks& disks_;
  std::uint64_t block_bytes_;           // Of the blocks above the agreed checkpoint.
  std::uint64_t bytes_to_pending_ = 0;  // The share of those up to the pending checkpoint.
  std::optional<std::uint64_t> live_bytes_;
  Micros pending_at_ = core_.now;  // When this node applied the pending checkpoint's block.
  std::optional<Micros> await_voters_until_;  // Set once a quorum has the pending checkpoint.
  std::optional<Micros> replace_at_;  // Set while no quorum can have the pending checkpoint.
  unsigned replacements_ = 0;         // Consecutive checkpoints that this node has replaced.
};

/// Returns whether the log holds an unapplied kRetain, kCheckpoint or kPrune. A leader seals one
/// such record at a time, so that it plans each against the state to which it will be applied.
[[nodiscard]] bool HasUnappliedRetentionRecord(const Core& core);

}  // namespace cairn::replica
