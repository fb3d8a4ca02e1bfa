#pragma once
// Reads a write-ahead log of RocksDB, or what is left of one, without RocksDB. Finds out which
// records are whole, and whether the damaged part is the end of a write that was never synced.
//
//   log      blocks of 32 KiB, each a sequence of fragments; fewer than 7 bytes at a block's end
//            are zeros
//   fragment u32 masked CRC-32C of type and payload | u16 length | u8 type | payload
//   type     1 a whole record, 2 its first, 3 a middle, 4 its last fragment
//   zeros    up to the end of the file, if it was not closed (preallocated_log.h)
//
// The ledger syncs every record before it begins the next one. So a power loss can tear, zero or
// drop only one unsynced record, and no other record begins behind it. If a record does begin
// behind the damage, the unreadable part had been synced, and the disk has lost it.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::storage {

/// The largest log that is read at once, in bytes.
inline constexpr std::size_t kMaxLogBytes = std::size_t{1} << 30;

struct LogScan {
  struct Record {
    std::string bytes;
    /// The record is at a position where one must begin: behind another record, or at the start of
    /// a block. Behind damage, every position is tried. A record found there may lie inside a value
    /// that somebody crafted to look like a record, so use it only for data that is verified
    /// otherwise.
    bool certain = false;
  };
  std::vector<Record> records;  ///< All whole records, in order.
  std::size_t sound = 0;        ///< The number of bytes before the first damage or the final zeros.
  bool damaged = false;         ///< There is damage behind the sound bytes.
  /// A record begins behind the damage.
  bool goes_on = false;
  /// A record begins behind the last certain one, so the last certain one is not the last that was
  /// synced.
  bool lost_the_last = false;
  /// Behind the last certain record stands exactly one more, which is damaged: the lengths of its
  /// fragments lead to its end, that end is still there, and nothing follows it. Or only
  /// its length or its type is wrong.
  bool one_more = false;
};

[[nodiscard]] LogScan ScanLog(std::string_view log);

/// CRC-32C (Castagnoli) as RocksDB stores it in its logs: rotated, plus a constant.
[[nodiscard]] std::uint32_t MaskedCrc(std::string_view bytes);

}  // namespace cairn::storage
