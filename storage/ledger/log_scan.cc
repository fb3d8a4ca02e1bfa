#include "storage/ledger/log_scan.h"

#include <algorithm>
#include <array>
#include <optional>

namespace cairn::storage {
namespace {

constexpr std::size_t kLogBlockBytes = 32768;
constexpr std::size_t kLogHeaderBytes = 7;
/// Each ledger record ends with the checksum of its head, and these bytes are not all zero.
constexpr std::size_t kHeadChecksumBytes = 8;

enum FragmentType : std::uint8_t { kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

constexpr std::array<std::uint32_t, 256> MakeCrcTable() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < table.size(); ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78U : 0U);
    }
    table[i] = crc;
  }
  return table;
}
constexpr std::array<std::uint32_t, 256> kCrcTable = MakeCrcTable();

struct Fragment {
  std::uint8_t type = 0;
  std::string_view payload;
};

std::uint8_t LogByteAt(std::string_view bytes, std::size_t offset) {
  return static_cast<std::uint8_t>(bytes[offset]);
}

/// Returns the checksum in the fragment header at `offset`.
std::uint32_t StoredCrc(std::string_view log, std::size_t offset) {
  std::uint32_t stored = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    stored |= std::uint32_t{LogByteAt(log, offset + i)} << (8 * i);
  }
  return stored;
}

/// Returns the fragment at `offset` if it is intact.
std::optional<Fragment> FragmentAt(std::string_view log, std::size_t offset) {
  const std::size_t block_end =
      std::min((offset / kLogBlockBytes + 1) * kLogBlockBytes, log.size());
  if (offset + kLogHeaderBytes > block_end) {
    return std::nullopt;
  }
  const std::size_t length = LogByteAt(log, offset + 4) | std::size_t{LogByteAt(log, offset + 5)}
                                                              << 8;
  const std::uint8_t type = LogByteAt(log, offset + 6);
  if (type < kFull || type > kLast || length > block_end - offset - kLogHeaderBytes) {
    return std::nullopt;
  }
  // The checksum covers the type, which is right before the payload, and the payload.
  if (StoredCrc(log, offset) != MaskedCrc(log.substr(offset + 6, 1 + length))) {
    return std::nullopt;
  }
  return Fragment{type, log.substr(offset + kLogHeaderBytes, length)};
}

/// Skips the end of a log block if it is too small for a fragment header.
std::size_t SkipTrailer(std::size_t offset) {
  const std::size_t remaining = kLogBlockBytes - offset % kLogBlockBytes;
  return remaining < kLogHeaderBytes ? offset + remaining : offset;
}

class LogScanner {
 public:
  explicit LogScanner(std::string_view log)
      : log_(log), zeros_offset_(log.find_last_not_of('\0') + 1) {}

  LogScan Run() {
    std::size_t offset = 0;
    while ((offset = SkipTrailer(offset)) < log_.size()) {
      if (!in_record_ && offset >= zeros_offset_) {
        break;
      }
      at_boundary_ = at_boundary_ || offset % kLogBlockBytes == 0;
      if (const auto fragment = FragmentAt(log_, offset)) {
        AddFragment(*fragment, offset);
        offset += kLogHeaderBytes + fragment->payload.size();
      } else {
        offset = SkipDamage(offset);
      }
    }
    if (in_record_) {
      MarkDamaged(record_offset_);
    }
    if (!scan_.damaged) {
      scan_.intact_bytes = std::min(offset, log_.size());
    }
    scan_.lost_last_record = HasRecordAfter(std::max(last_record_end_, scan_.intact_bytes));
    scan_.has_record_after_damage =
        scan_.damaged && (saw_record_after_damage_ || scan_.lost_last_record);
    const std::size_t tail_offset = SkipTrailer(last_record_end_);
    scan_.ends_with_one_bad_record =
        scan_.damaged && (IsSingleRecord(tail_offset) || IsRecordWithBadHeader(tail_offset));
    return std::move(scan_);
  }

 private:
  void AddFragment(const Fragment& fragment, std::size_t offset) {
    const bool begins = fragment.type == kFull || fragment.type == kFirst;
    if (begins == in_record_) {
      MarkDamaged(in_record_ ? record_offset_
                             : offset);  // A record without its last or its first fragment.
      in_record_ = false;
    }
    if (begins) {
      record_.clear();
      record_offset_ = offset;
      in_record_ = true;
      record_at_boundary_ = at_boundary_;
    }
    if (!in_record_) {
      return;
    }
    record_.append(fragment.payload);
    if (fragment.type == kFull || fragment.type == kLast) {
      scan_.records.push_back({std::move(record_), record_at_boundary_ && at_boundary_});
      if (scan_.records.back().at_boundary) {
        last_record_end_ = offset + kLogHeaderBytes + fragment.payload.size();
      }
      record_ = {};
      in_record_ = false;
      saw_record_after_damage_ = saw_record_after_damage_ || scan_.damaged;
    }
  }

  /// Handles a bad fragment at `offset`, and returns where to resume: after its stored length if an
  /// intact fragment begins there, else at the next intact fragment or the next log block.
  std::size_t SkipDamage(std::size_t offset) {
    MarkDamaged(in_record_ ? record_offset_ : offset);
    in_record_ = false;
    const std::size_t next_block = (offset / kLogBlockBytes + 1) * kLogBlockBytes;
    if (offset + kLogHeaderBytes > log_.size()) {
      return next_block;
    }
    const std::size_t length =
        LogByteAt(log_, offset + 4) | std::size_t{LogByteAt(log_, offset + 5)} << 8;
    const std::size_t next = SkipTrailer(offset + kLogHeaderBytes + length);
    if (length > 0 && next < next_block && FragmentAt(log_, next)) {
      return next;
    }
    for (std::size_t candidate = offset + 1; candidate < std::min(next_block, log_.size());
         ++candidate) {
      if (FragmentAt(log_, candidate)) {
        at_boundary_ = false;
        return candidate;
      }
    }
    return next_block;
  }

  void MarkDamaged(std::size_t offset) {
    if (!scan_.damaged) {
      scan_.damaged = true;
      scan_.intact_bytes = offset;
    }
  }

  /// Returns true if a record begins anywhere after `from`, even amid damage.
  [[nodiscard]] bool HasRecordAfter(std::size_t from) const {
    for (std::size_t offset = from + 1; offset + kLogHeaderBytes <= log_.size(); ++offset) {
      const std::uint8_t type = LogByteAt(log_, offset + 6);
      if ((type == kFull || type == kFirst) && FragmentAt(log_, offset)) {
        return true;
      }
    }
    return false;
  }

  /// Returns true if the log from `from` on is exactly one record, ignoring checksums.
  [[nodiscard]] bool IsSingleRecord(std::size_t from) const {
    for (std::size_t offset = from; offset + kLogHeaderBytes <= log_.size();) {
      const std::uint8_t type = LogByteAt(log_, offset + 6);
      const std::size_t end =
          offset + kLogHeaderBytes +
          (LogByteAt(log_, offset + 4) | std::size_t{LogByteAt(log_, offset + 5)} << 8);
      if (type == (offset == from ? kFull : kLast)) {
        // If zeros have replaced the end of the record, they may hide later records too.
        return end <= log_.size() && zeros_offset_ <= end &&
               end - zeros_offset_ < kHeadChecksumBytes && !HasRecordAfter(from);
      }
      if (type != (offset == from ? kFirst : kMiddle) || end % kLogBlockBytes != 0) {
        return false;
      }
      offset = end;
    }
    return false;
  }

  /// Returns true if the checksum shows that the log from `from` on is one fragment with a wrong
  /// length or type.
  [[nodiscard]] bool IsRecordWithBadHeader(std::size_t from) const {
    const std::size_t payload = from + kLogHeaderBytes;
    const std::size_t last = std::min({zeros_offset_ + kHeadChecksumBytes - 1, log_.size(),
                                       (from / kLogBlockBytes + 1) * kLogBlockBytes});
    for (std::size_t end = std::max(zeros_offset_, payload + 1); end <= last; ++end) {
      const std::string full = char{kFull} + std::string(log_.substr(payload, end - payload));
      if (StoredCrc(log_, from) == MaskedCrc(full)) {
        return true;
      }
    }
    return false;
  }

  std::string_view log_;
  std::size_t zeros_offset_;  // Where the trailing zeros begin.
  LogScan scan_;
  std::string record_;  // The fragments of the current record so far.
  bool in_record_ = false;
  bool record_at_boundary_ = false;
  std::size_t record_offset_ = 0;
  bool at_boundary_ = true;  // Whether the current offset is a known boundary.
  std::size_t last_record_end_ = 0;
  bool saw_record_after_damage_ = false;
};

}  // namespace

std::uint32_t MaskedCrc(std::string_view bytes) {
  std::uint32_t crc = 0xffffffffU;
  for (const char byte : bytes) {
    crc = kCrcTable[(crc ^ static_cast<std::uint8_t>(byte)) & 0xff] ^ (crc >> 8);
  }
  crc ^= 0xffffffffU;
  return ((crc >> 15) | (crc << 17)) + 0xa282ead8U;
}

LogScan ScanLog(std::string_view log) { return LogScanner(log).Run(); }

}  // namespace cairn::storage
