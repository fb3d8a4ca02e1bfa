#include "cli/file_kind.h"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <system_error>

#include "cli/offline/backup_files.h"
#include "formats/backup/format.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kRecognizedBytes = 4096;

}  // namespace

Result<FileKind> KindOfFile(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path + "/ledger", error)) {
    return FileKind::kDataDirectory;
  }
  if (!std::filesystem::is_regular_file(path, error)) {
    // A data directory that has lost its ledger still has its identity.
    return offline::HoldsBackups(path) && !std::filesystem::exists(path + "/identity", error)
               ? FileKind::kBackup
               : FileKind::kUnknown;
  }
  std::string front(kRecognizedBytes, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(front.data(), static_cast<std::streamsize>(front.size()));
  if (file.fail() && !file.eof()) {
    return Status::Other("can't read " + path + ": " + storage::ErrnoText(errno));
  }
  // Skips a byte order mark and indentation. UTF-16 passes too, and the proof's reader refuses it.
  std::erase_if(front, [](unsigned char byte) { return byte <= ' ' || byte > '~'; });
  return front.starts_with(backup::kMagic)           ? FileKind::kBackup
         : front.starts_with("c2sp.org/tlog-proof@") ? FileKind::kProof
         : front.starts_with("cairn-fork@")          ? FileKind::kEvidence
                                                     : FileKind::kUnknown;
}

}  // namespace cairn::cli
