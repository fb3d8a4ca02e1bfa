#pragma once
// Reads a series of backup files: a full one, then incremental ones in their order. It checks frames,
// order, cluster, blocks, links, kept heads and the proof at the end of each file. It holds one block
// at a time.
//
//   SeriesReader reader(sources, trusted);
//   for (auto item = reader.Next(); item.ok() && !std::holds_alternative<End>(item.value()); …)
//
// A signature vouches for a block only at the end of its file. So nothing that was made of the blocks
// may count before Next has returned End, also if the caller needs only the first blocks.

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "backup/format.h"
#include "chain/proof_check.h"
#include "common/block.h"

namespace cairn::backup {

/// All files have been read, and all checks have passed.
struct End {};
/// Blocks come in order from slot 0 on. A kept head comes once, and not before its newest block.
using Item = std::variant<BlockPtr, KeptHead, End>;

/// What has been read so far.
struct Summary {
  std::string name = {};  ///< Of the cluster.
  Hash formed = {};       ///< Hash of block 1.
  BlockPtr last = nullptr;
  std::uint64_t requests = 0;
  std::uint64_t bytes = 0;
  /// Of the last whole file: its head, and what its proof was checked with.
  chain::SignedHead head = {};
  chain::Trusted trusted = {};
};

class SeriesReader {
 public:
  /// If `trusted` has no cluster key, each proof is checked with the key and the recoveries that it
  /// names itself. That finds damage, but no forgery. Requires: at least one source.
  SeriesReader(std::vector<Source> sources, chain::Trusted trusted);
  ~SeriesReader();
  SeriesReader(const SeriesReader&) = delete;
  SeriesReader& operator=(const SeriesReader&) = delete;

  /// Integrity, with the file and its first fault, if a file is cut, changed, of another cluster or
  /// out of order. Usage if a newer program is needed. An error of a source is passed on. After an
  /// error or End, it returns the same again.
  [[nodiscard]] Result<Item> Next();
  [[nodiscard]] const Summary& summary() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::backup
