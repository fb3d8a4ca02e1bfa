#pragma once
// Reads the block files of older releases, which kept large blocks outside RocksDB and stored only
// a location in the block's record:
//
//   N.blocks  encoded blocks, one after the other (N: six digits or more)
//   location  u8 version=2 | header of the block | u32 N | u64 offset | u32 length
//
// This release never writes these files. Startup moves their blocks into RocksDB
// (Ledger::MigrateBlockFiles); until then verify, recover and salvage read them in place.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rocksdb/env.h"

namespace cairn::storage {

inline constexpr std::string_view kBlockFileSuffix = ".blocks";

struct BlockLocation {
  std::uint32_t file = 0;
  std::uint64_t offset = 0;
  std::uint32_t length = 0;
};
/// Returns the location in a block's record, or nullopt if the record is not a valid location.
[[nodiscard]] std::optional<BlockLocation> DecodeBlockLocation(std::string_view record);
/// Returns the size of the encoded block, whether the record holds the block or its location.
[[nodiscard]] std::size_t EncodedBlockSize(std::string_view record);

[[nodiscard]] std::string BlockFilePath(const std::string& ledger_dir, std::uint32_t file);
/// Reads the encoded block without verifying it. Returns Corruption if the file is too short.
[[nodiscard]] rocksdb::Status ReadFromBlockFile(rocksdb::Env* env, const std::string& ledger_dir,
                                                const BlockLocation& location,
                                                std::string* encoded);

}  // namespace cairn::storage
