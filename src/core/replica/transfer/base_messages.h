#pragma once
// The messages by which a node gets a checkpoint file from its peers (install.h).
//
//   verb       from -> to     says
//   Base       any -> node    the blocks that you ask for are pruned; this checkpoint replaces them
//   FetchPart  node -> any    give me this part of that checkpoint, or this piece of its index
//   Part       any -> node    the bytes, or that I do not have them

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::replica {

/// Bytes of a checkpoint's index in one message.
inline constexpr std::size_t kIndexPieceBytes = 256 * 1024;

/// The checkpoint on which a ledger stands. The ledger holds the block of `slot` and all later ones.
struct Base {
  Slot slot = 0;               ///< 0: the ledger begins with genesis.
  Hash hash = {};              ///< Of the block at that slot.
  Hash digest = {};            ///< Of the checkpoint file.
  ClusterVersion version = 0;  ///< A program must speak it to read the file.

  friend bool operator==(const Base&, const Base&) = default;
};

struct FetchPart {
  Slot slot = 0;
  Hash digest = {};
  bool of_index = false;
  std::uint64_t at = 0;  ///< The number of the part; if `of_index`, an offset in the index.
};

struct Part {
  Slot slot = 0;
  bool of_index = false;
  std::uint64_t at = 0;           ///< As in the FetchPart.
  std::uint64_t index_bytes = 0;  ///< If `of_index`: the length of the whole index.
  std::string bytes = {};         ///< Empty: the sender lacks the file, or this part is damaged.
};

}  // namespace cairn::replica
