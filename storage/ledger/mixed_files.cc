#include "storage/ledger/mixed_files.h"

#include <charconv>
#include <utility>

#include "base/common/coding.h"
#include "rocksdb/write_batch.h"
#include "storage/files/files.h"

namespace cairn::storage {
namespace {

/// A running database never replaces a manifest smaller than this (see BaseOptions).
constexpr std::uint64_t kSmallManifestBytes = std::uint64_t{4} << 20;
constexpr std::size_t kMaxCurrentBytes = 64;

Status MixedFilesError(const std::string& directory, const std::string& file_a,
                       const std::string& file_b) {
  return Status::Usage(directory + " mixes the files of two data directories: " + file_a + " and " +
                       file_b +
                       " do not belong together. No data was changed. If you copied a directory "
                       "into this one, move this one away, and copy it again.");
}

/// Returns 0 unless the name consists of the prefix and a number.
std::uint64_t ParseFileNumber(std::string_view prefix, const std::string& name) {
  std::uint64_t number = 0;
  const char* const end = name.data() + name.size();
  const bool matches = name.starts_with(prefix) &&
                       std::from_chars(name.data() + prefix.size(), end, number).ptr == end;
  return matches ? number : 0;
}

struct IncarnationReader final : rocksdb::WriteBatch::Handler {
  rocksdb::Status PutCF(std::uint32_t family, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    if (key.ToStringView() == HeadKey()) {
      const Result<HeadRecord> head = DecodeHead(value.ToStringView());
      incarnation = head.ok() ? std::optional(head->incarnation) : std::nullopt;
      is_moved = family != 0;
    }
    return rocksdb::Status::OK();
  }
  rocksdb::Status DeleteCF(std::uint32_t /*family*/, const rocksdb::Slice& /*key*/) override {
    return rocksdb::Status::OK();
  }
  bool is_moved = false;
  std::optional<Incarnation> incarnation;
};

}  // namespace

// An open writes a manifest, names it in CURRENT, and then writes an options file, with increasing
// numbers. So a crash can leave a manifest newer than CURRENT's, but no options file after it.
Status CheckNotMixed(const std::string& directory) {
  const std::string path = directory + "/ledger/";
  const auto names = ListNames(path);
  const auto text = ReadSmallFile(path + "CURRENT", kMaxCurrentBytes);
  const std::string current = text.ok() ? text->substr(0, text->find('\n')) : "";
  const std::uint64_t number = ParseFileNumber("MANIFEST-", current);
  // If CURRENT was lost, RocksDB starts again with manifest 1 next to the old files.
  if (!names.ok() || number <= 1) {
    return Status::Ok();
  }
  std::string newer;
  for (const std::string& name : names.value()) {  // Manifests sort before options files.
    if (newer.empty()) {
      newer = ParseFileNumber("MANIFEST-", name) > number ? name : "";
    } else if (ParseFileNumber("OPTIONS-", name) > ParseFileNumber("MANIFEST-", newer)) {
      const Result<std::uint64_t> bytes = FileBytes(path + current);
      if (bytes.ok() && bytes.value() < kSmallManifestBytes) {
        return MixedFilesError(directory, path + current, path + newer);
      }
    }
  }
  return Status::Ok();
}

LogOrderCheck::LogOrderCheck(std::string directory, const std::optional<GuardRecord>& guard)
    : directory_(std::move(directory)),
      guard_incarnation_(guard && guard->copy ? guard->copy->incarnation : 0) {}

rocksdb::WalFilter::WalProcessingOption LogOrderCheck::LogRecordFound(
    unsigned long long /*number*/, const std::string& log, const rocksdb::WriteBatch& batch,
    rocksdb::WriteBatch* /*replacement*/, bool* /*replaces*/) {
  const std::uint64_t sequence = Reader(batch.Data()).U64();
  const bool repeats = sequence < next_sequence_;
  if (log != current_log_) {
    IncarnationReader head;
    batch.Iterate(&head).PermitUncheckedError();
    // A gap alone may be bit rot, and a new incarnation alone may be a node that rejoins.
    const bool is_foreign = sequence > next_sequence_ && log_matches_guard_ &&
                            head.incarnation.value_or(guard_incarnation_) != guard_incarnation_;
    status_ = repeats || is_foreign ? MixedFilesError(directory_, current_log_, log) : status_;
    log_matches_guard_ = head.incarnation == guard_incarnation_;
    has_seen_moved_head_ = has_seen_moved_head_ || head.is_moved;
    current_log_ = log;
  }
  next_sequence_ = sequence + batch.Count();
  return repeats || !status_.ok() ? WalProcessingOption::kCorruptedRecord
                                  : WalProcessingOption::kContinueProcessing;
}

}  // namespace cairn::storage
