#include "storage/ledger/torn_tail.h"

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "storage/files/files.h"
#include "storage/ledger/log_scan.h"

namespace cairn::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::size_t kMaxNameBytes = std::size_t{64} << 10;

std::string LastPathComponent(const std::string& path) { return path.substr(path.rfind('/') + 1); }

/// Returns the files in which a power loss may tear a write: the newest non-empty log, and the
/// current manifest, which has the same format.
Result<std::vector<std::string>> ListLastWrittenFiles(const std::string& ledger_dir) {
  Result<std::vector<std::string>> logs = ListFiles(ledger_dir, ".log");
  CAIRN_RETURN_IF_ERROR(logs.status());
  std::vector<std::string> files;
  for (auto log = logs->rbegin(); log != logs->rend() && files.empty(); ++log) {
    const Result<std::uint64_t> bytes = FileBytes(ledger_dir + "/" + *log);
    CAIRN_RETURN_IF_ERROR(bytes.status());
    if (bytes.value() > 0) {
      files.push_back(*log);
    }
  }
  const Result<std::string> current = ReadSmallFile(ledger_dir + "/CURRENT", kMaxNameBytes);
  if (!current.ok() && current.status().code() != Code::kNotFound) {
    return current.status();
  }
  if (current.ok() && current->starts_with("MANIFEST-") && current->ends_with('\n')) {
    files.push_back(current->substr(0, current->size() - 1));
  }
  return files;
}

/// Reads only the first `bytes` bytes.
class PrefixFile final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  PrefixFile(std::unique_ptr<rocksdb::FSSequentialFile> inner, std::size_t bytes)
      : FSSequentialFileOwnerWrapper(std::move(inner)), remaining_(bytes) {}

  IOStatus Read(std::size_t count, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* context) override {
    IOStatus status = FSSequentialFileOwnerWrapper::Read(std::min(count, remaining_), options,
                                                         result, scratch, context);
    remaining_ -= status.ok() ? result->size() : 0;
    return status;
  }
  IOStatus Skip(std::uint64_t count) override {
    const std::size_t skipped = std::min<std::size_t>(count, remaining_);
    remaining_ -= skipped;
    return FSSequentialFileOwnerWrapper::Skip(skipped);
  }

 private:
  std::size_t remaining_;
};

}  // namespace

std::string DescribeTornTail(const std::string& path, const TornTail& tail) {
  return "the last " + std::to_string(tail.torn_data.size()) + " bytes of " + path +
         " are the remains of an unacknowledged write that a crash or a power loss interrupted, or "
         "are damaged; nothing shows that they were synced";
}

Result<std::vector<TornTail>> FindTornTails(const std::string& ledger_dir) {
  const Result<std::vector<std::string>> files = ListLastWrittenFiles(ledger_dir);
  CAIRN_RETURN_IF_ERROR(files.status());
  std::vector<TornTail> tails;
  for (const std::string& name : files.value()) {
    const Result<std::string> bytes = ReadSmallFile(ledger_dir + "/" + name, kMaxLogBytes);
    if (!bytes.ok()) {
      if (bytes.status().code() == Code::kNotFound) {
        continue;  // The manifest is missing, which salvage handles.
      }
      return bytes.status();
    }
    const LogScan scan = ScanLog(bytes.value());
    if (scan.intact_bytes != bytes->size() && !scan.has_record_after_damage) {
      tails.push_back({name, scan.intact_bytes, bytes->substr(scan.intact_bytes)});
    }
  }
  return tails;
}

WithoutTornTails::WithoutTornTails(const std::shared_ptr<rocksdb::FileSystem>& inner,
                                   const std::vector<TornTail>& tails)
    : FileSystemWrapper(inner) {
  for (const TornTail& tail : tails) {
    intact_bytes_[tail.name] = tail.intact_bytes;
  }
}

IOStatus WithoutTornTails::NewSequentialFile(const std::string& path,
                                             const rocksdb::FileOptions& options,
                                             std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                             IODebugContext* context) {
  IOStatus status = target()->NewSequentialFile(path, options, result, context);
  const auto cut = intact_bytes_.find(LastPathComponent(path));
  if (status.ok() && cut != intact_bytes_.end()) {
    *result = std::make_unique<PrefixFile>(std::move(*result), cut->second);
  }
  return status;
}

IOStatus WithoutTornTails::GetFileSize(const std::string& path, const IOOptions& options,
                                       std::uint64_t* bytes, IODebugContext* context) {
  IOStatus status = target()->GetFileSize(path, options, bytes, context);
  const auto cut = intact_bytes_.find(LastPathComponent(path));
  if (status.ok() && cut != intact_bytes_.end()) {
    *bytes = std::min<std::uint64_t>(*bytes, cut->second);
  }
  return status;
}

}  // namespace cairn::storage
