#pragma once
// Blocks of large requests, in files beside the ledger's database: the database would write each of
// them three times, to its log and to its tables. They are appended as they are, one after the
// other, and the database has only their places:
//
//   N.blocks  encoded blocks (N: six digits or more)
//   place     u8 version=2 | header of the block | u32 N | u64 offset | u32 length
//
// A block is synced before its place is written to the database. So a crash leaves no place without
// its block, but perhaps bytes without a place: at the end of a file, because every start begins a
// new file. Blocks that other ones replaced stay in their files, too. Both are few: only undecided
// blocks are replaced. A file goes when all its blocks are pruned (reclaimer.h).

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "common/block.h"
#include "rocksdb/env.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

class LargeBlocks {
 public:
  /// `path`: the directory of the database. `env` is not owned.
  LargeBlocks(std::string path, rocksdb::Env* env) : path_(std::move(path)), env_(env) {}
  LargeBlocks(const LargeBlocks&) = delete;
  LargeBlocks& operator=(const LargeBlocks&) = delete;

  /// Whether the block belongs here: the second sync must cost less than the other copies.
  [[nodiscard]] static bool Takes(const Block& block);
  /// Appends the block. `place` receives the record for the database.
  rocksdb::Status Append(const Block& block, std::string* place);
  /// All appended blocks are durable on return. After an error this object must not be written.
  rocksdb::Status Sync();

  /// Makes the next block begin a new file, whose number is above the returned one. Returns 0 if the
  /// directory can't be read. Requires: all appended blocks are synced.
  std::uint32_t EndFile();
  /// The numbers of all files. These two may be called from any thread.
  rocksdb::Status List(std::set<std::uint32_t>* numbers) const;
  rocksdb::Status Delete(std::uint32_t number) const;

  /// Whether the record of a block is a place.
  [[nodiscard]] static bool IsPlace(std::string_view record) {
    return !record.empty() && static_cast<std::uint8_t>(record.front()) == kPlaceVersion;
  }
  /// The file that a place names.
  [[nodiscard]] std::string FileOf(std::string_view place) const;
  /// Its number; empty unless the record is a well-formed place.
  [[nodiscard]] static std::optional<std::uint32_t> NumberOf(std::string_view record);
  /// The length of the encoded block whose record this is, whatever its version.
  [[nodiscard]] static std::size_t LengthOf(std::string_view record);
  /// Reads the encoded block, which nobody has verified yet. Corruption if the place is damaged or
  /// the file too short. It may be called from any thread, while another one appends.
  rocksdb::Status Read(std::string_view place, std::string* encoded) const;
  /// Like Read, for the bytes from that offset in the block on.
  rocksdb::Status ReadPart(std::string_view place, std::size_t offset, std::span<char> bytes) const;

 private:
  rocksdb::Status FindLastNumber();
  rocksdb::Status BeginFile();
  [[nodiscard]] std::string PathOf(std::uint32_t number) const;

  std::string path_;
  rocksdb::Env* env_;
  std::unique_ptr<rocksdb::WritableFile> file_;  // Null until the first block.
  std::uint32_t number_ = 0;
  std::uint64_t end_ = 0;
  bool unsynced_ = false;
};

}  // namespace cairn::storage
