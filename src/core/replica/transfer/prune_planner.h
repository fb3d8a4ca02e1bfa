#pragma once
// Decides when a leader seals kCheckpoint and kPrune (P1 and P2 in docs/internals/consensus.md).
//
//   policy      a checkpoint is due                                  it may be pruned
//   all         never
//   compacted   after enough bytes of blocks; also after a           once clients have compacted to its
//               compaction, if the store has shrunk or disks are     revision
//               full
//   a period    as soon as there is a new block                      once its block is that old
//
// A checkpoint that an admin has ordered may be pruned at once. Each node keeps a planner current, because
// any may lead next.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "core/replica/core.h"
#include "core/replica/disks.h"

namespace cairn::replica {

/// Each voter counts in one of the numbers at most: one with a rarer digest counts in none.
struct CheckpointVotes {
  Hash digest = {};        ///< The one that most voters name.
  std::size_t named = 0;   ///< Voters that have a file with that digest.
  std::size_t coming = 0;  ///< They write the file, or have yet to apply its block.
  std::size_t lost = 0;    ///< They have passed that block without a file.
  std::size_t absent = 0;  ///< They are not connected, have no vote, or can't take that block.
  std::size_t quorum = 0;

  [[nodiscard]] bool Agree() const { return named >= quorum; }
  /// Whether the connected voters may still agree.
  [[nodiscard]] bool MayAgree() const { return named + coming >= quorum; }
};

/// `digest` and `taking` are what this node's heartbeats say. Requires: a checkpoint is pending.
[[nodiscard]] CheckpointVotes CountCheckpointVotes(const Core& core, const Hash& digest,
                                                   bool taking);

class PrunePlanner {
 public:
  /// Nothing is owned. `block_bytes`: see Recovered.
  PrunePlanner(const Core& core, const Disks& disks, std::uint64_t block_bytes)
      : core_(core), disks_(disks), bytes_(block_bytes) {}

  void OnApplied(const Block& block);
  void SetLiveBytes(std::uint64_t bytes) { live_bytes_ = bytes; }

  /// Whether a checkpoint is due. Requires: none is pending. `last_bytes`: the size of the last one.
  [[nodiscard]] bool IsDue(std::uint64_t last_bytes) const;
  /// A leader's next record for the pending checkpoint: its kPrune, or a kCheckpoint that replaces it.
  [[nodiscard]] std::optional<Request> Conclude(const CheckpointVotes& votes);
  /// What the pending checkpoint waits for, as api::ReplicaStatus says it.
  [[nodiscard]] std::string Waits(const CheckpointVotes& votes) const;

 private:
  [[nodiscard]] bool PolicyAllows() const;

  const Core& core_;
  const Disks& disks_;
  std::uint64_t bytes_;                 // of the blocks above the agreed checkpoint
  std::uint64_t bytes_to_pending_ = 0;  // those of them up to the pending one
  std::optional<std::uint64_t> live_bytes_;
  std::optional<Micros> replace_at_;  // while no quorum can have the pending checkpoint
  unsigned replaced_ = 0;             // checkpoints in a row that this node has replaced
};

/// Whether the log holds a kRetain, kCheckpoint or kPrune that is not applied yet. A leader seals one at a
/// time, so it judges each by the state that the record will meet.
[[nodiscard]] bool AwaitsRetentionRecord(const Core& core);

}  // namespace cairn::replica
