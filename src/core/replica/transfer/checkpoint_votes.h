#pragma once
// What the voters say of the pending checkpoint, as one node hears them.

#include <cstddef>

#include "core/replica/core.h"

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

}  // namespace cairn::replica
