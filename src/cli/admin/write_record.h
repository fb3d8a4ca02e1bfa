#pragma once
// The file that `cairn bench --record` writes and `cairn verify` reads. Each write has a new key,
// which is the record's prefix and a number. A write that was surely not applied has no line.
//
//   cairn-record@1 PREFIX
//   acknowledged KEY HASH SLOT     HASH is the start of the value's SHA-256
//   unknown KEY HASH
//   end COUNT                      the number of writes above

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"
#include "client/cairn/client.h"
#include "offline/output_file.h"

namespace cairn::cli {

inline constexpr std::string_view kRecordMagic = "cairn-record@";

struct RecordedWrite {
  std::uint64_t number = 0;  ///< The end of the key.
  std::uint64_t hash = 0;
  Slot slot = 0;  ///< 0 if the outcome is unknown.
};

struct WriteRecord {
  std::string prefix;
  std::vector<RecordedWrite> writes;  ///< Sorted by key.

  [[nodiscard]] std::string KeyOf(std::uint64_t number) const;
  /// Returns nullopt if no write of this record could have the key.
  [[nodiscard]] std::optional<std::uint64_t> NumberOf(std::string_view key) const;
};

[[nodiscard]] std::uint64_t RecordedHash(std::string_view value);

/// Returns kIntegrity if the record is damaged or unfinished.
[[nodiscard]] Result<WriteRecord> ReadWriteRecord(const std::string& path);

class RecordWriter {
 public:
  /// First replaces the file by an unfinished record, so that a killed run leaves no older one.
  static Result<RecordWriter> Create(const std::string& path, const std::string& prefix);

  void Add(const Client::Operation& put, Code code, Slot slot);
  /// Puts the whole record in place.
  Status Finish();

  [[nodiscard]] bool has_failed() const { return !status_.ok(); }
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::uint64_t unknown() const { return unknown_; }

 private:
  offline::OutputFile file_;
  std::string buffer_;
  Status status_;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t unknown_ = 0;
};

}  // namespace cairn::cli
