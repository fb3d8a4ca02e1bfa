#pragma once
// Parses a possibly damaged RocksDB write-ahead log without using RocksDB. Finds the intact
// records, and distinguishes a torn, unsynced last write from the loss of synced data.
//
//   log      blocks of 32 KiB, each a sequence of fragments; fewer than 7 bytes at a block's end
//            are zeros
//   fragment u32 masked CRC-32C of type and payload | u16 length | u8 type | payload
//   type     1 a whole record, 2 its first, 3 a middle, 4 its last fragment
//   zeros    up to the end of the file, if it was not closed (preallocated_log.h)
//
// The ledger syncs each record before it begins the next. So a power loss can tear, zero or drop
// only one unsynced record, and no record follows it. If a record does begin after the damage, the
// unreadable part had been synced, and the disk has lost it.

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
    /// True if the record begins at a known boundary: after another record, or at the start of a
    /// log block. After damage the scan tries every offset, and may find a fake record that
    /// somebody crafted inside a value. Use such a record only for independently verified data.
    bool at_boundary = false;
  };
  std::vector<Record> records;   ///< All intact records, in order.
  std::size_t intact_bytes = 0;  ///< Bytes before the first damage or the trailing zeros.
  bool damaged = false;
  bool has_record_after_damage = false;
  /// True if a record begins after the last intact record at a boundary, which therefore was not
  /// the last to be synced.
  bool lost_last_record = false;
  /// True if exactly one damaged record follows the last intact record at a boundary. Either its
  /// fragment lengths lead to its end, which is present and followed by nothing, or only its length
  /// or type is wrong.
  bool ends_with_one_bad_record = false;
};

[[nodiscard]] LogScan ScanLog(std::string_view log);

/// Returns the CRC-32C (Castagnoli) as RocksDB stores it in logs: rotated, plus a constant.
[[nodiscard]] std::uint32_t MaskedCrc(std::string_view bytes);

}  // namespace cairn::storage
