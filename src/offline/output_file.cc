#include "offline/output_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/common/return_if_error.h"
#include "config/file_edit.h"
#include "offline/file_source.h"

namespace cairn::offline {
namespace {

Status OutputError(const std::string& path) {
  return Status::Other("can't write " + path + ": " + storage::ErrnoText(errno) +
                       "; name another file");
}

/// Returns true for /dev/fd/1 and the like.
bool NamesDescriptor(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::equivalent(path.parent_path(), "/proc/self/fd", ignored);
}

/// Also follows a link whose target does not exist yet. Requires: the links form no loop.
std::string FollowLinks(std::filesystem::path path, bool stop_at_descriptor) {
  for (std::error_code no_link; !(stop_at_descriptor && NamesDescriptor(path));) {
    const std::filesystem::path target = std::filesystem::read_symlink(path, no_link);
    if (no_link) {
      break;
    }
    path = std::filesystem::canonical("." / path.parent_path(), no_link) / target;
  }
  return path == "-" ? "./-" : path;  // Readers take "-" for standard input.
}

/// Returns a text that changes when the file is written or replaced, or "" if there is no file.
std::string FileVersion(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) != 0 ? ""
                                           : fmt::format("{} {} {}.{}", info.st_ino, info.st_size,
                                                         info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
}

Status CheckSameKind(const std::string& path, const OutputKind& kind) {
  if (!kind.magic) {
    return Status::Usage(
        fmt::format("{} exists, and {} replaces no file; name another file", path, kind.name));
  }
  const Result<std::string> front = ReadSource(MakeFileSource(path), kind.magic->size());
  return !front.ok() || front.value() == *kind.magic
             ? front.status()
             : Status::Usage(fmt::format("{} exists and is not {}; name another file, or remove it",
                                         path, kind.name));
}

Status WriteToStream(const std::string& path, std::string_view bytes) {
  // Opening a descriptor's file again would overwrite what the descriptor has written.
  const storage::FileDescriptor stream(
      NamesDescriptor(path) ? ::dup(static_cast<int>(std::strtol(
                                  std::filesystem::path(path).filename().c_str(), nullptr, 10)))
                            : ::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  while (stream.valid() && !bytes.empty()) {
    const ssize_t count = ::write(stream.get(), bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) {
      break;
    }
    bytes.remove_prefix(count < 0 ? 0 : static_cast<std::size_t>(count));
  }
  return bytes.empty() ? Status::Ok() : OutputError(path);
}

}  // namespace

Result<OutputFile> OutputFile::Create(const std::string& path, const OutputKind& kind) {
  // This call also fails for a loop of links, and for a link that the kernel would not follow.
  struct stat info{};
  const bool exists = ::stat(path.c_str(), &info) == 0;
  if (!exists && errno != ENOENT) {
    return OutputError(path);
  }
  OutputFile output;
  output.path_ = FollowLinks(path, kind.allows_stream);
  if (exists && kind.allows_stream &&
      (S_ISFIFO(info.st_mode) || S_ISCHR(info.st_mode) || NamesDescriptor(output.path_))) {
    return output;
  }
  output.version_ = exists ? FileVersion(output.path_) : "";
  // The file behind a descriptor may have no name.
  if (exists && (!S_ISREG(info.st_mode) || output.version_.empty())) {
    return Status::Usage(path + " is not a regular file; name another file");
  }
  CAIRN_RETURN_IF_ERROR(info.st_size == 0 ? Status::Ok() : CheckSameKind(output.path_, kind));
  const std::string draft = output.path_ + ".new";
  const bool uses_draft =
      kind.is_leftover != nullptr && (FileVersion(draft).empty() || kind.is_leftover(draft));
  const mode_t mask = ::umask(077);
  ::umask(mask);
  auto writer = storage::AtomicFileWriter::Create(
      output.path_, uses_draft ? draft : config::TempPathFor(output.path_),
      kind.mode.value_or(exists ? info.st_mode & 0777 : 0666 & ~mask));
  CAIRN_RETURN_IF_ERROR(writer.status());
  output.writer_ = std::move(writer).value();
  if (kind.is_leftover != nullptr) {
    output.writer_->RemoveOnSignal();
  }
  return output;
}

Status OutputFile::Publish(std::string_view bytes) {
  if (is_stream()) {
    return WriteToStream(path_, bytes);
  }
  CAIRN_RETURN_IF_ERROR(Append(bytes));
  return writer_->Publish([this] {
    const std::string version = FileVersion(path_);
    return version.empty() || version == version_
               ? Status::Ok()
               : Status::Usage("another process has written " + path_ +
                               " meanwhile, so it was not replaced; name another file");
  });
}

Status CheckOutput(const std::string& path, const OutputKind& kind) {
  const Result<OutputFile> output = OutputFile::Create(path, kind);
  return output.ok() ? Status::Ok() : Status::Usage(output.status().message());
}

Status WriteOutput(const std::string& path, const OutputKind& kind, std::string_view bytes) {
  Result<OutputFile> output = OutputFile::Create(path, kind);
  return output.ok() ? std::move(output).value().Publish(bytes) : output.status();
}

}  // namespace cairn::offline
