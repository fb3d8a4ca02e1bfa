#include "storage/files/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/common/return_if_error.h"
#include "storage/files/tracked_files.h"

namespace cairn::storage {
namespace {

Status StatusOfFileError(const system::FileError& error) {
  return error.error_number == 0
             ? Status::Ok()
             : SystemError(error.action, error.path, error.error_number, error.advice);
}

}  // namespace

std::string ErrnoText(int error) { return std::generic_category().message(error); }

std::string_view AdviceFor(int error) {
  switch (error) {
    case EACCES:
    case EPERM:
      return "Give this user permission to read and write it, and start again.";
    case EROFS:
      return "Its file system is mounted read-only: mount it for writing (the kernel log says if a "
             "fault made it so), and start again.";
    case ENOSPC:
      return "Free space on that disk, and start again.";
    case EDQUOT:
      return "Free space there or raise this user's quota, and start again.";
    case EMFILE:
      return "This process has reached its limit of open files: raise the limit (ulimit -n), and "
             "start again.";
    case ENFILE:
      return "The system has reached its limit of open files: close some or raise fs.file-max, and "
             "start again.";
    case EFBIG:
      return "The file exceeds this process's limit of file size: raise the limit (ulimit -f), and "
             "start again.";
    case ENOMEM:
      return "The system is out of memory: free some or raise the limit (ulimit -v), and start "
             "again.";
    case ENODEV:
    case ENXIO:
    case ESTALE:
    case ENOTCONN:
      return "Check that its disk is there and mounted, and start again.";
    case ENOLCK:
    case ENOSYS:
    case ENOTSUP:
      return "Its file system does not support that operation: use a directory on another one.";
    case EIO:
      return "The disk or its connection is failing: the kernel log names the fault. Fix that, and "
             "start again. If a part of the disk can't be read any more, make a copy of that file "
             "with zeros in its place (dd conv=noerror,sync bs=4096) and put it where the file is: "
             "the next start finds out what is missing.";
    default:
      return {};
  }
}

Status SystemError(std::string_view what, const std::string& path, int error,
                   std::string_view next) {
  std::string text = "could not " + std::string(what) + " " + path + ": " + ErrnoText(error) + ".";
  const std::string_view advice = AdviceFor(error);
  if (!advice.empty() || !next.empty()) {
    text.append(" ").append(advice.empty() ? next : advice);
  }
  return Status::Other(std::move(text));
}

std::string AbsolutePath(const std::string& path) {
  std::error_code ignored;
  std::filesystem::path absolute = std::filesystem::absolute(path, ignored).lexically_normal();
  if (!absolute.has_filename() && absolute.has_relative_path()) {
    absolute = absolute.parent_path();
  }
  return absolute.empty() ? path : absolute.string();
}

Result<bool> Exists(const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) == 0) {
    return true;
  }
  if (errno != ENOENT) {
    return SystemError("look at", path, errno);
  }
  const std::filesystem::path whole(path);
  const Result<std::vector<std::string>> names = ListNames(whole.parent_path().string());
  if (!names.ok()) {
    return names.status().code() == Code::kNotFound ? Result<bool>(false) : names.status();
  }
  return std::ranges::find(names.value(), whole.filename().string()) == names->end()
             ? Result<bool>(false)
             : SystemError("look at", path, ENOENT, "It is listed in its directory: start again.");
}

Status MakeDirectories(const std::string& path) {
  CAIRN_RETURN_IF_ERROR(CheckDirectoryInPlace(path));
  struct stat info{};
  if (::stat(path.c_str(), &info) == 0) {
    return S_ISDIR(info.st_mode)
               ? Status::Ok()
               : SystemError("use as directory", path, ENOTDIR, "Name another place.");
  }
  if (errno != ENOENT && errno != ENOTDIR) {
    return SystemError("look at", path, errno, "Name another place.");
  }
  const std::string parent = std::filesystem::path(path).parent_path().string();
  if (!parent.empty() && parent != path) {
    if (Status made = MakeDirectories(parent); !made.ok()) {
      return made;
    }
  }
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    return SystemError("make the directory", path, errno, "Name another place.");
  }
  return SyncDirectory(parent);
}

Result<std::uint64_t> FileBytes(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) {
    return errno == ENOENT ? Status::NotFound("there is no " + path + ".")
                           : SystemError("look at", path, errno);
  }
  return static_cast<std::uint64_t>(info.st_size);
}

Result<std::vector<std::string>> ListNames(const std::string& path) {
  DIR* const directory = ::opendir(path.c_str());
  if (directory == nullptr) {
    return errno == ENOENT ? Status::NotFound("there is no " + path + ".")
                           : SystemError("read the directory", path, errno);
  }
  std::vector<std::string> names;
  for (;;) {
    errno = 0;
    const dirent* const entry = ::readdir(directory);
    if (entry == nullptr) {
      break;
    }
    const std::string name = entry->d_name;
    if (name != "." && name != "..") {
      names.push_back(name);
    }
  }
  const int error = errno;
  (void)::closedir(directory);
  if (error != 0) {
    return SystemError("read the directory", path, error);
  }
  std::ranges::sort(names);
  return names;
}

std::uintmax_t BytesOfFiles(const std::string& directory) {
  std::uintmax_t bytes = 0;
  const Result<std::vector<std::string>> names = ListNames(directory);
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    const Result<std::uint64_t> size = FileBytes(directory + "/" + name);
    bytes += size.ok() ? size.value() : 0;
  }
  return bytes;
}

std::uint64_t SpaceOf(const std::string& directory) {
  constexpr std::uint64_t kStatBlockBytes = 512;
  std::uint64_t bytes = 0;
  const Result<std::vector<std::string>> names = ListNames(directory);
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    const std::string path = std::string(directory).append("/").append(name);
    if (struct stat info{}; ::lstat(path.c_str(), &info) == 0) {
      bytes += static_cast<std::uint64_t>(info.st_blocks) * kStatBlockBytes;
      bytes += S_ISDIR(info.st_mode) ? SpaceOf(path) : 0;
    }
  }
  return bytes;
}

Result<std::vector<std::string>> ListFiles(const std::string& path, std::string_view ending) {
  Result<std::vector<std::string>> names = ListNames(path);
  if (!names.ok()) {
    return names.status().code() == Code::kNotFound ? std::vector<std::string>() : std::move(names);
  }
  std::vector<std::string> files;
  for (const std::string& name : names.value()) {
    const std::string file = path + "/" + name;
    struct stat info{};
    if (!name.ends_with(ending)) {
      continue;
    }
    if (::stat(file.c_str(), &info) != 0) {
      if (errno == ENOENT) {
        continue;  // It has just been deleted.
      }
      return SystemError("look at", file, errno);
    }
    if (S_ISREG(info.st_mode)) {
      files.push_back(name);
    }
  }
  return files;
}

Status SyncFiles(const std::string& path) {
  const Result<std::vector<std::string>> names = ListFiles(path, "");
  if (!names.ok()) {
    return names.status();
  }
  for (const std::string& name : names.value()) {
    const std::string file = path + "/" + name;
    const FileDescriptor opened(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!opened.valid()) {
      return SystemError("open", file, errno);
    }
    if (::fsync(opened.get()) != 0) {
      return SystemError("sync", file, errno, "Check the disk.");
    }
  }
  return SyncDirectory(path);
}

Status CutFile(const std::string& path, std::size_t bytes) {
  const FileDescriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.valid()) {
    return SystemError("open", path, errno);
  }
  if (::ftruncate(file.get(), static_cast<off_t>(bytes)) != 0) {
    return SystemError("cut", path, errno);
  }
  return ::fsync(file.get()) == 0 ? Status::Ok() : SystemError("sync", path, errno);
}

Status MoveDurably(const std::string& from, const std::string& to) {
  CAIRN_RETURN_IF_ERROR(ChangeName(from, to, [&] {
    return ::rename(from.c_str(), to.c_str()) == 0
               ? Status::Ok()
               : SystemError("move " + from + " to", to, errno, "Check the disk and start again.");
  }));
  // Sync the directory of the new name first: a crash in between leaves both names or one, never
  // none.
  const std::string to_parent = std::filesystem::path(to).parent_path().string();
  const std::string from_parent = std::filesystem::path(from).parent_path().string();
  Status synced = SyncDirectory(to_parent);
  return synced.ok() && from_parent != to_parent ? SyncDirectory(from_parent) : synced;
}

Status DeleteDurably(const std::string& path) {
  return ChangeName(path, "", [&] {
    if (::unlink(path.c_str()) != 0) {
      return errno == ENOENT ? Status::Ok() : SystemError("delete", path, errno);
    }
    return SyncDirectory(std::filesystem::path(path).parent_path().string());
  });
}

Status DeleteTree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? SystemError("delete", path, error.value()) : Status::Ok();
}

Status SyncDirectory(const std::string& path) {
  return StatusOfFileError(system::SyncDirectory(path));
}

Result<std::string> ReadSmallFile(const std::string& path, std::size_t max_bytes) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid()) {
    return errno == ENOENT ? Status::NotFound("there is no " + path + ".")
                           : SystemError("open", path, errno);
  }
  std::string content;
  std::array<char, 4096> buffer{};
  while (true) {
    const ssize_t got = ::read(file.get(), buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR) {
      continue;
    }
    if (got < 0) {
      return SystemError("read", path, errno);
    }
    if (got == 0) {
      return content;
    }
    content.append(buffer.data(), static_cast<std::size_t>(got));
    if (content.size() > max_bytes) {
      return Status::Other(path + " has more than " + std::to_string(max_bytes) + " bytes.");
    }
  }
}

bool WritesDirectly(const std::string& directory) {
  const FileDescriptor file(
      ::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_DIRECT | O_CLOEXEC, 0600));
  constexpr std::size_t kPage = 4096;
  alignas(kPage) static constexpr std::array<char, kPage> kZeros{};
  return file.valid() && ::write(file.get(), kZeros.data(), kPage) == kPage;
}

Status WriteAt(const FileDescriptor& file, const std::string& path, std::string_view bytes,
               std::size_t offset) {
  const int error = system::WriteAt(file.get(), bytes, offset);
  return error == 0 ? Status::Ok() : SystemError("write", path, error);
}

std::string TemporaryName(const std::string& path) { return path + ".tmp"; }

Status ReplaceFile(const std::string& path, std::string_view content) {
  const std::string temporary = TemporaryName(path);
  return ChangeName("", path, [&] {
    return ::unlink(temporary.c_str()) != 0 && errno != ENOENT
               ? SystemError("delete", temporary, errno)
               : StatusOfFileError(system::ReplaceFile(path, temporary, content));
  });
}

}  // namespace cairn::storage
