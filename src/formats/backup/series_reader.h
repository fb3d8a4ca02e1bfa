#pragma once
// Reads a series of backup files: a full backup, then incremental backups in order. It verifies
// frames, order, cluster, base, blocks, hash links, kept heads and each file's closing proof, and
// holds one block in memory at a time.
//
// Files may overlap, because a node splits archive files at its bases and two backups may continue
// the same file. A backup must reach at least as far as the files before it.
//
//   SeriesReader reader(sources, trusted);
//   for (auto item = reader.Next(); item.ok() && !std::holds_alternative<End>(item.value()); …)
//
// The signature that covers a block comes at the end of its file. Do not trust anything derived
// from the blocks until Next has returned End, even if you need only the first blocks.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/common/block.h"
#include "core/chain/proof_check.h"
#include "core/checkpoint/file_reader.h"
#include "formats/backup/format.h"

namespace cairn::backup {

/// All files have been read, and all checks have passed.
struct End {};
/// A checkpoint that replaces the blocks up to its slot.
struct Base {
  checkpoint::FileReader file;
  std::vector<BlockPtr> blocks = {};  ///< The blocks that it retains, from block 0 to its own.
};
/// Blocks arrive in order, starting at slot 0 or after a base. Each kept head arrives once, and
/// never before its newest block.
using Item = std::variant<BlockPtr, KeptHead, Base, End>;

/// Returns a verified part of a base. Must be called once for each part, in order.
using PartReader = std::function<Result<std::string>(std::size_t number)>;
/// Stores a checkpoint and returns a reader for it. Propagates the errors of `part`.
using BaseStore = std::function<Result<checkpoint::FileReader>(const checkpoint::IndexPtr& index,
                                                               const PartReader& part)>;
/// A BaseStore that holds the whole checkpoint in memory.
[[nodiscard]] Result<checkpoint::FileReader> StoreInMemory(const checkpoint::IndexPtr& index,
                                                           const PartReader& part);

struct SeriesOptions {
  BaseStore store = StoreInMemory;  ///< Stores the base of the first file.
  bool may_end_unsigned = false;    ///< The series may end with archive files.
  /// The hash of block 1 of the user's cluster. It applies only if no cluster key is trusted.
  std::optional<Hash> known_cluster = {};
};

/// What has been read so far.
struct Summary {
  std::string name = {};      ///< The cluster's name.
  Hash form_block_hash = {};  ///< Hash of block 1.
  Slot base = 0;
  BlockPtr last = nullptr;
  Slot signed_blocks = 0;  ///< A signature covers the blocks below this slot.
  std::uint64_t requests = 0;
  std::uint64_t bytes = 0;
  /// The head of the last complete backup, and the trust settings that verified its proof.
  chain::SignedHead head = {};
  chain::TrustAnchors trusted = {};
};

class SeriesReader {
 public:
  /// If `trusted` has no cluster key, each proof is verified with the key and the recoveries that
  /// it claims itself, which detects corruption but not forgery. Requires: at least one source.
  SeriesReader(std::vector<Source> sources, chain::TrustAnchors trusted,
               SeriesOptions options = {});
  ~SeriesReader();
  SeriesReader(const SeriesReader&) = delete;
  SeriesReader& operator=(const SeriesReader&) = delete;

  /// Returns the next item. Returns kIntegrity if a file is truncated, modified, from another
  /// cluster or out of order, and kUsage if it needs a newer release. Propagates source errors.
  /// After an error or End, every call returns the same result.
  [[nodiscard]] Result<Item> Next();
  [[nodiscard]] const Summary& summary() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::backup
