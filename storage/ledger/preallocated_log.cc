#include "storage/ledger/preallocated_log.h"

#include <algorithm>
#include <array>

namespace cairn::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// The size of a record with about 40 puts of 100 bytes.
constexpr std::size_t kSmallRecordBytes = std::size_t{8} << 10;
constexpr std::uint64_t kZerosAheadBytes = std::uint64_t{128} << 10;
// By default RocksDB reserves space for a whole log at once: 35 MiB for an empty node.
constexpr std::size_t kMaxPreallocationBytes = std::size_t{2} << 20;
// Zeros are written page by page. The kernel may cache a larger write as one large page, and then
// counts all of it as dirty whenever a record touches it.
constexpr std::size_t kZeroPageBytes = 4096;
constexpr std::array<char, kZeroPageBytes> kZeroPage{};

class PreallocatedLog final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  explicit PreallocatedLog(std::unique_ptr<rocksdb::FSWritableFile> inner)
      : FSWritableFileOwnerWrapper(std::move(inner)) {}

  IOStatus Append(const rocksdb::Slice& record, const IOOptions& options,
                  IODebugContext* context) override {
    IOStatus status = FSWritableFileOwnerWrapper::Append(record, options, context);
    records_end_ += status.ok() ? record.size() : 0;
    if (status.ok() && records_end_ > zeros_end_ && record.size() <= kSmallRecordBytes) {
      status = WriteZerosAhead(options, context);
    }
    return status;
  }
  IOStatus Append(const rocksdb::Slice& record, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& /*unused*/,
                  IODebugContext* context) override {
    return Append(record, options, context);
  }
  IOStatus Close(const IOOptions& options, IODebugContext* context) override {
    const IOStatus status =
        zeros_end_ > records_end_ ? Truncate(records_end_, options, context) : IOStatus::OK();
    return status.ok() ? FSWritableFileOwnerWrapper::Close(options, context) : status;
  }
  void SetPreallocationBlockSize(std::size_t size) override {
    FSWritableFileOwnerWrapper::SetPreallocationBlockSize(std::min(size, kMaxPreallocationBytes));
  }
  std::uint64_t GetFileSize(const IOOptions& /*options*/, IODebugContext* /*context*/) override {
    return records_end_;
  }

 private:
  IOStatus WriteZerosAhead(const IOOptions& options, IODebugContext* context) {
    const std::uint64_t until = records_end_ / kZeroPageBytes * kZeroPageBytes + kZerosAheadBytes;
    for (zeros_end_ = records_end_; zeros_end_ < until;) {
      const std::size_t count = kZeroPageBytes - zeros_end_ % kZeroPageBytes;
      const IOStatus status =
          PositionedAppend(rocksdb::Slice(kZeroPage.data(), count), zeros_end_, options, context);
      if (!status.ok()) {
        // The record itself is written. Without zeros after it, the next record is appended.
        return status.IsNoSpace() ? IOStatus::OK() : status;
      }
      zeros_end_ += count;
    }
    return IOStatus::OK();
  }

  std::uint64_t records_end_ = 0;
  std::uint64_t zeros_end_ = 0;
};

}  // namespace

IOStatus PreallocatedLogs::NewWritableFile(const std::string& path,
                                           const rocksdb::FileOptions& options,
                                           std::unique_ptr<rocksdb::FSWritableFile>* result,
                                           IODebugContext* context) {
  IOStatus status = target()->NewWritableFile(path, options, result, context);
  if (status.ok() && path.ends_with(".log")) {
    *result = std::make_unique<PreallocatedLog>(std::move(*result));
  }
  return status;
}

}  // namespace cairn::storage
