#pragma once
// A checkpoint file in a world. All nodes that have the file share one object.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/chain/kept_tiles.h"
#include "core/checkpoint/file_reader.h"
#include "core/kv/table.h"
#include "core/replica/effects.h"

namespace cairn::sim {

/// A row that no block writes and no client reads. It makes a state wrong.
inline constexpr std::string_view kStrayRow = "y";

struct Checkpoint {
  replica::Base base;
  /// Its size leaves out the padding, which would put off the next checkpoint.
  replica::HeldFile held;
  std::string bytes;
  checkpoint::FileReader reader;
  /// What was read back from the file.
  Revision revision = 0;
  kv::MemoryTable table = {};
  std::vector<BlockPtr> kept = {};
  chain::KeptTiles tiles = {};
  /// All blocks up to its own. Only the checks read them: no node gets them from the file.
  std::vector<BlockPtr> chain = {};
};
using CheckpointPtr = std::shared_ptr<const Checkpoint>;

}  // namespace cairn::sim
