#pragma once
// Compares the history tree in history/ (storage/history/history_files.h), and the signed heads
// saved beside it, with the chain.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/signers.h"
#include "base/common/status.h"
#include "core/chain/history_tree.h"
#include "core/chain/key_history.h"
#include "storage/checkpoints/base_file.h"
#include "storage/files/files.h"

namespace cairn::offline {

class HistoryChecker {
 public:
  /// Opens the files read-only. Missing files are fine: a node rebuilds them from its chain.
  explicit HistoryChecker(std::string path);

  /// Checks the history up to the base against the base's file; call it before Add. Returns
  /// kIntegrity if the file's blocks don't match its own history. Passes on read errors.
  [[nodiscard]] Status Begin(const storage::BaseFile& base);
  /// Checks the next block. Call it for each block in order; all blocks after a gap are ignored.
  void Add(const Block& block);
  /// Returns kIntegrity for the first entry or head that does not match the chain, and kOther if a
  /// file is unreadable. Call it after the last block.
  [[nodiscard]] Status Finish() const;
  /// Returns a warning if a majority of the keys has changed since the last saved head. The
  /// directory is still valid, and another node may have a newer head.
  [[nodiscard]] std::optional<std::string> DescribeUnvouchedKeys() const;

 private:
  struct Level {
    storage::FileDescriptor file;
    std::uint64_t count = 0;
    std::vector<Hash> tile;  // The tile that was read last.
  };
  /// Returns null if the file has no such entry.
  const Hash* EntryAt(std::size_t level, std::uint64_t index);
  /// Sets problem_ if the stored entry differs. Within a tile, call it for each index in order.
  void CompareEntry(std::size_t level, std::uint64_t index, const Hash& expected);
  void RecordSigners(const Block& block);
  [[nodiscard]] Status CheckHead(std::uint64_t size, const std::string& bytes) const;

  struct SavedHead {
    std::string path;
    std::optional<Hash> root;  // The chain's root at this size, if the chain is that long.
  };
  std::map<std::uint64_t, SavedHead> saved_heads_;  // Keyed by size.
  std::string origin_;
  std::vector<SignerList> signer_lists_;  // All lists of the chain, oldest first.
  chain::KeyHistory keys_;
  Slot closing_slot_ = 0;  // The slot of the last closing block.
  std::string path_;
  std::array<Level, 64 / chain::kLevelBits> levels_;
  chain::HistoryTree tree_;
  Status problem_;
};

}  // namespace cairn::offline
