#pragma once
// Compares the history tree in history/ (storage/history/history_files.h), and the signed
// heads that are kept beside it, with the chain.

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

class HistoryCheck {
 public:
  /// Only reads the files. What is missing is no problem: a node makes it from its chain.
  explicit HistoryCheck(std::string path);

  /// Takes the blocks up to the base from its file, before any other one. Integrity if the blocks that it
  /// keeps are not those of its history. Errors of the file are passed on.
  [[nodiscard]] Status Begin(const storage::BaseFile& base);
  /// Call it for each block, from block 0 on. After a gap nothing is compared any more.
  void Add(const Block& block);
  /// Call it after the last block. The first entry or head that does not fit the chain: Integrity.
  /// Other if a file can't be read.
  [[nodiscard]] Status Finish() const;
  /// A sentence if a majority of the keys has changed since the last kept head. That is no fault of the
  /// directory, and another node may have the head.
  [[nodiscard]] std::optional<std::string> UnvouchedKeys() const;

 private:
  struct Level {
    storage::FileDescriptor file;
    std::uint64_t count = 0;
    std::vector<Hash> tile;  // the present one
  };
  /// Nothing if the file has no such entry.
  const Hash* EntryAt(std::size_t level, std::uint64_t index);
  /// Notes a problem if the file has another entry. Within a tile, call it for each index in order.
  void CompareEntry(std::size_t level, std::uint64_t index, const Hash& right);
  void NoteSigners(const Block& block);
  [[nodiscard]] Status CheckHead(std::uint64_t size, const std::string& bytes) const;

  struct Kept {
    std::string path;
    std::optional<Hash> root;  // of the chain at its size, if that goes so far
  };
  std::map<std::uint64_t, Kept> kept_;  // by size
  std::string origin_;
  std::vector<SignerList> lists_;  // all that the chain has had
  chain::KeyHistory keys_;
  Slot closed_ = 0;  // the last closing block
  std::string path_;
  std::array<Level, 64 / chain::kLevelBits> levels_;
  chain::HistoryTree tree_;
  Status problem_;
};

}  // namespace cairn::offline
