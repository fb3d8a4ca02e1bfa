#include "config/file_edit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <functional>
#include <system_error>
#include <tuple>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "config/cluster.h"

namespace cairn::config {
namespace {

using FileStep = system::FileError::Step;

constexpr std::size_t kMaxTextFileBytes = 1024 * 1024;

/// Converts the text's line endings to CR LF if the original uses them.
std::string MatchLineEndings(const std::string& original, const std::string& text) {
  const bool has_cr = original.find('\r') != std::string::npos;
  std::string result;
  for (const char c : text) {
    result.append(has_cr && c == '\n' ? "\r" : "").push_back(c);
  }
  return result;
}

/// Deletes the partly written file, if one was created, and converts the error to a Status.
Status DiscardPartialFile(const system::FileError& error) {
  if (error.step != FileStep::kCreate) {
    ::unlink(error.path.c_str());
  }
  return Status::Other("can't write " + error.path + ": " + std::strerror(error.error_number));
}

/// Writes a temporary file beside `path`, and renames it over `path` if `approve` succeeds.
Status ReplaceViaTempFile(
    const std::string& path, const std::string& text,
    const std::function<Status(const std::string& target, const std::string& temp_path)>& approve) {
  std::error_code error;
  const std::string target = std::filesystem::canonical(path, error);
  struct stat info{};
  if (error || ::stat(target.c_str(), &info) != 0) {
    return Status::Other("can't replace " + path + ": it is gone");
  }
  const std::string temp_path = TempPathFor(target);
  Status status;
  const auto failure = system::ReplaceFile(target, temp_path, text, info.st_mode & 0777, [&] {
    std::ignore = ::lchown(temp_path.c_str(), info.st_uid, info.st_gid);  // Best effort.
    status = approve(target, temp_path);
    return status.ok();
  });
  if (failure.step == FileStep::kCreate || failure.step == FileStep::kWrite) {
    return DiscardPartialFile(failure);
  }
  // Ignore a failed directory sync: on error, callers delete files that the new text refers to.
  if (failure.step == FileStep::kRename) {
    status = Status::Other("can't replace " + path + ": " + std::strerror(failure.error_number));
  }
  if (!status.ok()) {
    ::unlink(temp_path.c_str());
  }
  return status;
}

}  // namespace

Result<std::string> ReadTextFile(const std::string& path) {
  const system::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid()) {
    return Status::Usage("can't read " + path + ": " + std::strerror(errno));
  }
  Result<std::string> text = system::ReadAll(file.get(), kMaxTextFileBytes);
  return text.ok() ? text : Status::Usage("can't read " + path + ": " + text.status().message());
}

Status CreateTextFile(const std::string& path, const std::string& text, mode_t mode) {
  const system::FileError error = system::CreateFile(path, text, mode);
  if (error.error_number != 0) {
    return DiscardPartialFile(error);
  }
  system::SyncParentDirectory(path);
  return Status::Ok();
}

std::string TempPathFor(const std::string& path) {
  return path + ".tmp" + std::to_string(static_cast<std::uint32_t>(system::RandomBits()));
}

Status SaveTextFile(const std::string& path, const std::string& text, std::optional<mode_t> mode) {
  const std::string temp_path = TempPathFor(path);
  const system::FileError error = system::ReplaceFile(path, temp_path, text, mode);
  if (error.step == FileStep::kWrite || error.step == FileStep::kRename) {
    ::unlink(temp_path.c_str());
  }
  return error.error_number == 0
             ? Status::Ok()
             : Status::Other("could not write " + path + ": " + std::strerror(error.error_number) +
                             ". Check its directory and the free space.");
}

Status ReplaceTextFile(const std::string& path, const std::string& text) {
  return ReplaceViaTempFile(path, text,
                            [](const std::string&, const std::string&) { return Status::Ok(); });
}

Status ReplaceClusterFile(const std::string& path, const std::string& text,
                          const std::string& backup_path) {
  const Result<std::string> original = ReadTextFile(path);
  CAIRN_RETURN_IF_ERROR(original.status());
  const auto approve = [&](const std::string& target, const std::string& temp_path) {
    // Keys and certificates are added in separate steps, so the file may still lack some.
    if (const Result<Cluster> read = LoadClusterToGiveKeys(temp_path); !read.ok()) {
      return read.status();
    }
    if (backup_path.empty() || ::link(target.c_str(), backup_path.c_str()) == 0) {
      return Status::Ok();
    }
    struct stat info{};  // A file system without hard links gets a copy.
    return errno != EEXIST && ::stat(target.c_str(), &info) == 0
               ? CreateTextFile(backup_path, original.value(), info.st_mode & 0777)
               : Status::Other("can't replace " + path + ": " + std::strerror(errno));
  };
  return ReplaceViaTempFile(path, MatchLineEndings(original.value(), text), approve);
}

}  // namespace cairn::config
