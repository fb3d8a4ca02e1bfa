#include "cli/file_kind.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <ostream>
#include <string_view>
#include <system_error>

#include "base/common/printable.h"
#include "cli/offline/backup_files.h"
#include "cli/offline/new_cluster_words.h"
#include "formats/backup/format.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kRecognizedBytes = 4096;
constexpr std::size_t kBoltMagicOffset = 16;
constexpr std::string_view kBoltMagic = "\xed\xda\x0c\xed";

/// An argument that names an input file.
struct FileArgument {
  std::string_view command;  ///< Empty: any command.
  std::string_view option;
  std::array<FileKind, 3> kinds;
};
constexpr FileArgument kFileArguments[] = {
    {"", "--config", {FileKind::kClusterFile}},
    {"verify", "PATH", {FileKind::kDataDirectory, FileKind::kBackup, FileKind::kProof}},
    {"inspect", "DIR", {FileKind::kDataDirectory}},
    {"recover", "DIR", {FileKind::kDataDirectory}},
    {"backup", "--after", {FileKind::kBackup}},
    {"backup verify", "FILE", {FileKind::kBackup}},
    {"restore", "FILE", {FileKind::kBackup}},
    {"import", "FILE", {FileKind::kExport, FileKind::kEtcdSnapshot}},
    {"prove verify", "FILE", {FileKind::kProof}},
    {"prove verify", "--after", {FileKind::kProof}},
    {"history", "--after", {FileKind::kProof}},
    {"prove show", "FILE", {FileKind::kProof}},
    {"receipt", "WHAT", {}},
    {"head check", "OLD", {FileKind::kProof}},
    {"head check", "NEW", {FileKind::kProof}},
    {"head witness", "FILE", {FileKind::kProof}},
    {"head join", "FILE", {FileKind::kProof}},
    {"head evidence", "FILE", {FileKind::kEvidence}},
    {"keys show", "FILE", {FileKind::kKey}},
};

std::string AdviceForFile(FileKind kind, const std::string& path) {
  const std::string file = Printable(offline::ShellWord(path), std::string::npos);
  switch (kind) {
    case FileKind::kDataDirectory:
      return file + " is a data directory: `cairn verify " + file +
             "` verifies it, and `cairn recover` rebuilds a cluster from it";
    case FileKind::kBackup:
      return file + " is a backup: `cairn verify " + file + "` verifies it, and `cairn restore " +
             file + " --out DIR` restores it";
    case FileKind::kProof:
      return file + " is a receipt, a head or another proof: `cairn verify " + file +
             "` verifies it";
    case FileKind::kEvidence:
      return file + " is evidence of a rewritten history: `cairn head evidence " + file +
             "` verifies it";
    case FileKind::kExport:
      return file + " is an export: `cairn import " + file +
             " --out DIR` creates a cluster from it, and `cairn batch <" + file +
             "` writes its keys to a running cluster";
    case FileKind::kEtcdSnapshot:
      return file + " is a snapshot of etcd: `cairn import " + file +
             " --out DIR` creates a cluster from it";
    case FileKind::kKey:
      return file + " is a key file: pass it with --key, or run `cairn keys show " + file + "`";
    case FileKind::kClusterFile:
      return file + " is a cluster file: pass it with --config";
    case FileKind::kUnknown:
      break;
  }
  return "";
}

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
  if (front.substr(kBoltMagicOffset).starts_with(kBoltMagic)) {
    return FileKind::kEtcdSnapshot;
  }
  const std::string leading_text(
      front.begin(), std::ranges::find_if(front, [](unsigned char byte) { return byte < '\t'; }));
  // Text in UTF-16, with a byte order mark or with indentation is recognized too.
  std::erase_if(front, [](unsigned char byte) { return byte <= ' ' || byte > '~'; });
  const std::pair<std::string_view, FileKind> beginnings[] = {
      {backup::kMagic, FileKind::kBackup},
      {"c2sp.org/tlog-proof@", FileKind::kProof},
      {"cairn-fork@", FileKind::kEvidence},
      {R"({"cairn":)", FileKind::kExport},
      {"cairn-key", FileKind::kKey}};
  for (const auto& [beginning, kind] : beginnings) {
    if (front.starts_with(beginning)) {
      return kind;
    }
  }
  // The program's own output, as after `2>&1`, may precede the data.
  for (const auto& [beginning, kind] : {beginnings[0], beginnings[1]}) {
    if (leading_text.find(beginning) != std::string::npos) {
      return kind;
    }
  }
  return front.find("[cluster]") != std::string::npos ? FileKind::kClusterFile : FileKind::kUnknown;
}

void ExplainWrongFiles(const CLI::App& app, std::ostream& err) {
  const CLI::App* command = &app;
  std::string name;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    name += (name.empty() ? "" : " ") + command->get_name();
  }
  for (const FileArgument& argument : kFileArguments) {
    const CLI::Option* const option = command->get_option_no_throw(std::string(argument.option));
    if (option == nullptr || (!argument.command.empty() && argument.command != name)) {
      continue;
    }
    for (const std::string& path : option->results()) {
      const Result<FileKind> found = KindOfFile(path);
      const FileKind kind = found.ok() ? found.value() : FileKind::kUnknown;
      if (kind != FileKind::kUnknown && std::ranges::count(argument.kinds, kind) == 0) {
        err << "cairn " << name << ": " << AdviceForFile(kind, path) << "\n";
      }
    }
  }
}

}  // namespace cairn::cli
