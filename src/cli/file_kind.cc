#include "cli/file_kind.h"

#include <filesystem>
#include <string_view>
#include <system_error>

#include "base/common/return_if_error.h"
#include "cli/offline/backup_files.h"
#include "cli/offline/file_source.h"
#include "formats/backup/format.h"

namespace cairn::cli {

Result<FileKind> KindOfFile(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path + "/ledger", error)) {
    return FileKind::kDataDirectory;
  }
  if (!std::filesystem::is_regular_file(path, error) && !offline::IsPipe(path)) {
    // A data directory that has lost its ledger still has its identity.
    return offline::HoldsBackups(path) && !std::filesystem::exists(path + "/identity", error)
               ? FileKind::kBackup
               : FileKind::kUnknown;
  }
  const Result<std::string> peeked = offline::PeekFile(path);
  CAIRN_RETURN_IF_ERROR(peeked.status());
  std::string front = peeked.value();
  // Skips a byte order mark and indentation. UTF-16 passes too; the proof's reader rejects it.
  std::erase_if(front, [](unsigned char byte) { return byte <= ' ' || byte > '~'; });
  return front.starts_with(backup::kMagic)           ? FileKind::kBackup
         : front.starts_with("c2sp.org/tlog-proof@") ? FileKind::kProof
         : front.starts_with("cairn-fork@")          ? FileKind::kEvidence
                                                     : FileKind::kUnknown;
}

}  // namespace cairn::cli
