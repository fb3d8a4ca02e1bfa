#include "storage/ledger/log_scan.h"

#include <algorithm>
#include <array>
#include <optional>

namespace cairn::storage {
namespace {

constexpr std::size_t kBlockBytes = 32768;
constexpr std::size_t kHeaderBytes = 7;
/// Each ledger record ends with the checksum of its head, and these bytes are not all zero.
constexpr std::size_t kMostFinalZeros = 8;

enum Type : std::uint8_t { kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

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

std::uint8_t Byte(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint8_t>(bytes[at]);
}

/// Returns the checksum in the fragment header at `offset`.
std::uint32_t StoredCrc(std::string_view log, std::size_t at) {
  std::uint32_t stored = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    stored |= std::uint32_t{Byte(log, at + i)} << (8 * i);
  }
  return stored;
}

/// Returns the fragment at `offset` if it is intact.
std::optional<Fragment> FragmentAt(std::string_view log, std::size_t at) {
  const std::size_t block_end = std::min((at / kBlockBytes + 1) * kBlockBytes, log.size());
  if (at + kHeaderBytes > block_end) {
    return std::nullopt;
  }
  const std::size_t length = Byte(log, at + 4) | std::size_t{Byte(log, at + 5)} << 8;
  const std::uint8_t type = Byte(log, at + 6);
  if (type < kFull || type > kLast || length > block_end - at - kHeaderBytes) {
    return std::nullopt;
  }
  // The checksum covers the type, which is right before the payload, and the payload.
  if (StoredCrc(log, at) != MaskedCrc(log.substr(at + 6, 1 + length))) {
    return std::nullopt;
  }
  return Fragment{type, log.substr(at + kHeaderBytes, length)};
}

/// Skips the end of a log block if it is too small for a fragment header.
std::size_t SkipTrailer(std::size_t at) {
  const std::size_t left = kBlockBytes - at % kBlockBytes;
  return left < kHeaderBytes ? at + left : at;
}

class Scanner {
 public:
  explicit Scanner(std::string_view log) : log_(log), zeros_(log.find_last_not_of('\0') + 1) {}

  LogScan Run() {
    std::size_t at = 0;
    while ((at = SkipTrailer(at)) < log_.size()) {
      if (!begun_ && at >= zeros_) {
        break;
      }
      certain_ = certain_ || at % kBlockBytes == 0;
      if (const auto fragment = FragmentAt(log_, at)) {
        Take(*fragment, at);
        at += kHeaderBytes + fragment->payload.size();
      } else {
        at = Damage(at);
      }
    }
    if (begun_) {
      Spoil(began_at_);
    }
    if (!scan_.damaged) {
      scan_.sound = std::min(at, log_.size());
    }
    scan_.lost_the_last = BeginsIn(std::max(end_of_last_, scan_.sound));
    scan_.goes_on = scan_.damaged && (beyond_damage_ || scan_.lost_the_last);
    const std::size_t behind = SkipTrailer(end_of_last_);
    scan_.one_more = scan_.damaged && (IsOneRecord(behind) || IsOneButForItsHeader(behind));
    return std::move(scan_);
  }

 private:
  void Take(const Fragment& fragment, std::size_t at) {
    const bool begins = fragment.type == kFull || fragment.type == kFirst;
    if (begins == begun_) {
      Spoil(begun_ ? began_at_ : at);  // A record without its last or its first fragment.
      begun_ = false;
    }
    if (begins) {
      record_.clear();
      began_at_ = at;
      begun_ = true;
      begun_certain_ = certain_;
    }
    if (!begun_) {
      return;
    }
    record_.append(fragment.payload);
    if (fragment.type == kFull || fragment.type == kLast) {
      scan_.records.push_back({std::move(record_), begun_certain_ && certain_});
      if (scan_.records.back().certain) {
        end_of_last_ = at + kHeaderBytes + fragment.payload.size();
      }
      record_ = {};
      begun_ = false;
      beyond_damage_ = beyond_damage_ || scan_.damaged;
    }
  }

  /// Handles a bad fragment at `offset`, and returns where to resume: after its stored length if an
  /// intact fragment begins there, else at the next intact fragment or the next log block.
  std::size_t Damage(std::size_t at) {
    Spoil(begun_ ? began_at_ : at);
    begun_ = false;
    const std::size_t next_block = (at / kBlockBytes + 1) * kBlockBytes;
    if (at + kHeaderBytes > log_.size()) {
      return next_block;
    }
    const std::size_t length = Byte(log_, at + 4) | std::size_t{Byte(log_, at + 5)} << 8;
    const std::size_t next = SkipTrailer(at + kHeaderBytes + length);
    if (length > 0 && next < next_block && FragmentAt(log_, next)) {
      return next;
    }
    for (std::size_t somewhere = at + 1; somewhere < std::min(next_block, log_.size());
         ++somewhere) {
      if (FragmentAt(log_, somewhere)) {
        certain_ = false;
        return somewhere;
      }
    }
    return next_block;
  }

  void Spoil(std::size_t at) {
    if (!scan_.damaged) {
      scan_.damaged = true;
      scan_.sound = at;
    }
  }

  /// Returns true if a record begins anywhere after `from`, even amid damage.
  [[nodiscard]] bool BeginsIn(std::size_t from) const {
    for (std::size_t at = from + 1; at + kHeaderBytes <= log_.size(); ++at) {
      const std::uint8_t type = Byte(log_, at + 6);
      if ((type == kFull || type == kFirst) && FragmentAt(log_, at)) {
        return true;
      }
    }
    return false;
  }

  /// Returns true if the log from `from` on is exactly one record, ignoring checksums.
  [[nodiscard]] bool IsOneRecord(std::size_t from) const {
    for (std::size_t at = from; at + kHeaderBytes <= log_.size();) {
      const std::uint8_t type = Byte(log_, at + 6);
      const std::size_t end =
          at + kHeaderBytes + (Byte(log_, at + 4) | std::size_t{Byte(log_, at + 5)} << 8);
      if (type == (at == from ? kFull : kLast)) {
        // If zeros have replaced the end of the record, they may hide later records too.
        return end <= log_.size() && zeros_ <= end && end - zeros_ < kMostFinalZeros &&
               !BeginsIn(from);
      }
      if (type != (at == from ? kFirst : kMiddle) || end % kBlockBytes != 0) {
        return false;
      }
      at = end;
    }
    return false;
  }

  /// Returns true if the checksum shows that the log from `from` on is one fragment with a wrong
  /// length or type.
  [[nodiscard]] bool IsOneButForItsHeader(std::size_t from) const {
    const std::size_t payload = from + kHeaderBytes;
    const std::size_t last = std::min(
        {zeros_ + kMostFinalZeros - 1, log_.size(), (from / kBlockBytes + 1) * kBlockBytes});
    for (std::size_t end = std::max(zeros_, payload + 1); end <= last; ++end) {
      const std::string full = char{kFull} + std::string(log_.substr(payload, end - payload));
      if (StoredCrc(log_, from) == MaskedCrc(full)) {
        return true;
      }
    }
    return false;
  }

  std::string_view log_;
  std::size_t zeros_;  // Where the trailing zeros begin.
  LogScan scan_;
  std::string record_;  // The fragments of the current record so far.
  bool begun_ = false;
  bool begun_certain_ = false;
  std::size_t began_at_ = 0;
  bool certain_ = true;  // Whether the current offset is a known boundary.
  std::size_t end_of_last_ = 0;
  bool beyond_damage_ = false;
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

LogScan ScanLog(std::string_view log) { return Scanner(log).Run(); }

}  // namespace cairn::storage
