#include "storage/files/unused_files.h"

#include <chrono>
#include <cstdint>
#include <thread>
#include <vector>

#include "rocksdb/env.h"
#include "rocksdb/version.h"

namespace cairn::storage {
namespace {

constexpr int kMaxDeletionAttempts = 200;
constexpr std::chrono::milliseconds kDeletionRetryInterval(50);

std::string StripDirectory(const std::string& path) { return path.substr(path.rfind('/') + 1); }

/// RocksDB's files have numeric names, unlike a file that is waiting to be ingested.
bool IsTableOrBlobFile(const std::string& name) {
  return (name.ends_with(".sst") || name.ends_with(".blob")) && name[0] >= '0' && name[0] <= '9';
}

/// Enabling deletions makes RocksDB look for obsolete files. The call must not force them: RocksDB
/// disables deletions itself after a failed write of its manifest.
void PurgeObsoleteFiles(rocksdb::DB* db) {
  if (db->DisableFileDeletions().ok()) {
#if ROCKSDB_MAJOR >= 9
    db->EnableFileDeletions().PermitUncheckedError();
#else
    db->EnableFileDeletions(/*force=*/false).PermitUncheckedError();
#endif
  }
}

}  // namespace

FileNames LiveFiles(rocksdb::DB* db) {
  std::vector<rocksdb::ColumnFamilyMetaData> families;
  db->GetAllColumnFamilyMetaData(&families);
  FileNames names;
  for (const rocksdb::ColumnFamilyMetaData& files : families) {
    for (const rocksdb::LevelMetaData& level : files.levels) {
      for (const rocksdb::SstFileMetaData& table : level.files) {
        names.insert(StripDirectory(table.name));
      }
    }
    for (const rocksdb::BlobMetaData& blob : files.blob_files) {
      names.insert(StripDirectory(blob.blob_file_name));
    }
  }
  return names;
}

FileNames UnusedFiles(rocksdb::DB* db) {
  const FileNames live = LiveFiles(db);
  std::vector<std::string> names;
  db->GetEnv()->GetChildren(db->GetName(), &names).PermitUncheckedError();
  FileNames unused;
  for (const std::string& name : names) {
    if (IsTableOrBlobFile(name) && !live.contains(name)) {
      unused.insert(name);
    }
  }
  return unused;
}

void RetainUnusedNames(rocksdb::DB* db, FileNames* names) {
  const FileNames unused = UnusedFiles(db);
  std::erase_if(*names, [&](const std::string& name) { return !unused.contains(name); });
}

rocksdb::Status DeleteUnusedFiles(rocksdb::DB* db, const std::atomic<bool>& stop) {
  FileNames remaining = UnusedFiles(db);
  for (int attempt = 0; !remaining.empty() && !stop && attempt < kMaxDeletionAttempts; ++attempt) {
    if (attempt > 0) {
      std::this_thread::sleep_for(kDeletionRetryInterval);
    }
    PurgeObsoleteFiles(db);
    RetainUnusedNames(db, &remaining);
  }
  std::uint64_t running = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kNumRunningCompactions, &running);
  return remaining.empty() || running > 0
             ? rocksdb::Status::OK()
             : rocksdb::Status::IOError(*remaining.begin(), "not deleted");
}

}  // namespace cairn::storage
