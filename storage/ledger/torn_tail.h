#pragma once
// What a power loss leaves of the write that was in progress: a torn end of the newest log or of
// the current manifest. No other node was told of that write, so the file is sound without its end,
// and every reader of a ledger ignores it. A start cuts the end off (open_or_salvage.h); read-only
// operations (verify, recover) skip it.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "rocksdb/file_system.h"

namespace cairn::storage {

struct TornTail {
  std::string name;       ///< The file's name in the ledger's directory.
  std::size_t sound = 0;  ///< The number of bytes before the torn write.
  std::string end;        ///< The remaining bytes.
};

/// Describes the torn end of the file at `path`. Its bytes can't show whether a crash or rot has torn it.
std::string DescribeTornTail(const std::string& path, const TornTail& tail);

/// The torn ends in the ledger (the database's directory). A file whose synced data was lost is
/// not among them. Other if a file can't be read.
Result<std::vector<TornTail>> FindTornTails(const std::string& ledger);

/// The files of `below`, without their torn ends.
class WithoutTornTails final : public rocksdb::FileSystemWrapper {
 public:
  WithoutTornTails(const std::shared_ptr<rocksdb::FileSystem>& below,
                   const std::vector<TornTail>& tails);
  const char* Name() const override { return "WithoutTornTails"; }

  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* result,
                                      rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options,
                                std::uint64_t* bytes, rocksdb::IODebugContext* context) override;

 private:
  std::map<std::string, std::size_t> sound_;  // By file name.
};

}  // namespace cairn::storage
