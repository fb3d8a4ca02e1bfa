#pragma once
// Finds torn tails: the remains of an interrupted write at the end of the newest log or of the
// current manifest. No other node has learned of that write, so the file is valid without its tail.
// Startup truncates the tail (open_or_salvage.h); read-only commands (verify, recover) skip it.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "rocksdb/file_system.h"

namespace cairn::storage {

struct TornTail {
  std::string name;              ///< The file's name in the ledger's directory.
  std::size_t intact_bytes = 0;  ///< The offset of the torn write.
  std::string torn_data;         ///< The rest of the file.
};

/// Describes the tail of the file at `path`. Its bytes can't distinguish a crash from bit rot.
std::string DescribeTornTail(const std::string& path, const TornTail& tail);

/// Returns the torn tails in `ledger_dir`, omitting any file that has lost synced data. Returns
/// kOther if a file can't be read.
Result<std::vector<TornTail>> FindTornTails(const std::string& ledger_dir);

/// Presents the files of `inner` as if their torn tails were truncated.
class WithoutTornTails final : public rocksdb::FileSystemWrapper {
 public:
  WithoutTornTails(const std::shared_ptr<rocksdb::FileSystem>& inner,
                   const std::vector<TornTail>& tails);
  const char* Name() const override { return "WithoutTornTails"; }

  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options,
                                std::uint64_t* bytes, rocksdb::IODebugContext* context) override;

 private:
  std::map<std::string, std::size_t> intact_bytes_;  // By file name.
};

}  // namespace cairn::storage
