#pragma once
// Reads the block files of older releases. These releases kept large blocks outside RocksDB, and
// stored only their location in the block's record:
//
//   N.blocks  encoded blocks, one after the other (N: six digits or more)
//   location  u8 version=2 | header of the block | u32 N | u64 offset | u32 length
//
// Nothing writes these files. A start moves their blocks into RocksDB (Ledger::MigrateBlockFiles).
// Until then verify, recover and a salvage read them where they are.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rocksdb/env.h"

namespace cairn::storage {

inline constexpr std::string_view kBlockFileEnding = ".blocks";

struct BlockLocation {
  std::uint32_t file = 0;
  std::uint64_t offset = 0;
  std::uint32_t length = 0;
};
/// Returns nothing unless the block's record is a well-formed location.
[[nodiscard]] std::optional<BlockLocation> LocationIn(std::string_view record);
/// Returns the length of the encoded block, whether the record contains it or names its location.
[[nodiscard]] std::size_t BlockBytesOf(std::string_view record);

/// `ledger` is the directory of the database.
[[nodiscard]] std::string BlockFilePath(const std::string& ledger, std::uint32_t file);
/// Reads the encoded block without verifying it. Returns Corruption if the file is too short.
[[nodiscard]] rocksdb::Status ReadFromBlockFile(rocksdb::Env* env, const std::string& ledger,
                                                const BlockLocation& location,
                                                std::string* encoded);

}  // namespace cairn::storage
