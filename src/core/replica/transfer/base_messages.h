#pragma once
// The messages with which a node fetches a checkpoint file from its peers (installer.h).
//
//   message    from -> to     meaning
//   Base       peer -> node   the requested blocks are pruned, and this checkpoint replaces them
//   FetchPart  node -> peer   requests a part of the checkpoint, or a chunk of its index
//   Part       peer -> node   the requested bytes, or none if the peer lacks them

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::replica {

/// Bytes of a checkpoint's index in one message.
inline constexpr std::size_t kIndexChunkBytes = 256 * 1024;

/// The checkpoint at which a ledger begins. The ledger holds the blocks from `slot` on.
struct Base {
  Slot slot = 0;               ///< 0: the ledger begins with genesis.
  Hash hash = {};              ///< Of the block at that slot.
  Hash digest = {};            ///< Of the checkpoint file.
  ClusterVersion version = 0;  ///< The cluster version needed to read the file.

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
