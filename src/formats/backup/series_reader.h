#pragma once
// Reads a series of backup files: a full one, then incremental ones in their order. It checks frames,
// order, cluster, base, blocks, links, kept heads and the proof at the end of each file. It holds one
// block at a time.
//
// Files may overlap: a node cuts archive files at its bases, and two backups may continue the same file.
// A backup must reach at least as far as the files before it.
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

#include "base/common/block.h"
#include "core/chain/proof_check.h"
#include "formats/backup/base_frames.h"
#include "formats/backup/format.h"

namespace cairn::backup {

/// All files have been read, and all checks have passed.
struct End {};
/// Stands for the blocks up to its slot.
struct Base {
  checkpoint::FileReader file;
  std::vector<BlockPtr> blocks = {};  ///< Those that it keeps: from block 0 to its own.
};
/// Blocks come in order, from slot 0 on or behind a base. A kept head comes once, and not before its newest
/// block.
using Item = std::variant<BlockPtr, KeptHead, Base, End>;

struct SeriesOptions {
  BaseStore store = StoreInMemory;  ///< For the base of the first file.
  bool may_end_unsigned = false;    ///< The last blocks may come from archive files.
};

/// What has been read so far.
struct Summary {
  std::string name = {};  ///< Of the cluster.
  Hash formed = {};       ///< Hash of block 1.
  Slot base = 0;
  BlockPtr last = nullptr;
  Slot signed_blocks = 0;  ///< A signature vouches for the blocks below this slot.
  std::uint64_t requests = 0;
  std::uint64_t bytes = 0;
  /// Of the last whole backup: its head, and what its proof was checked with.
  chain::SignedHead head = {};
  chain::Trusted trusted = {};
};

class SeriesReader {
 public:
  /// If `trusted` has no cluster key, each proof is checked with the key and the recoveries that it
  /// names itself. That finds damage, but no forgery. Requires: at least one source.
  SeriesReader(std::vector<Source> sources, chain::Trusted trusted, SeriesOptions options = {});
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
