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

#include "config/cluster.h"
#include "system/read_all.h"

namespace cairn::config {
namespace {

constexpr std::size_t kMostEditedBytes = 1024 * 1024;

/// Ends the lines of the text with CR LF if those of the original end so.
std::string WithEndsOf(const std::string& original, const std::string& text) {
  const bool has_cr = original.find('\r') != std::string::npos;
  std::string result;
  for (const char c : text) {
    result.append(has_cr && c == '\n' ? "\r" : "").push_back(c);
  }
  return result;
}

/// Writes a draft beside the file, and puts it in the file's place if `approve` agrees.
Status ReplaceByDraft(
    const std::string& path, const std::string& text,
    const std::function<Status(const std::string& target, const std::string& draft)>& approve) {
  std::error_code error;
  const std::string target = std::filesystem::canonical(path, error);
  struct stat info{};
  if (error || ::stat(target.c_str(), &info) != 0) {
    return Status::Other("can't replace " + path + ": it is gone");
  }
  const std::string draft = target + ".new";
  ::unlink(draft.c_str());  // of a run that was killed
  if (Status status = CreateText(draft, text, info.st_mode & 0777); !status.ok()) {
    return status;
  }
  std::ignore = ::lchown(draft.c_str(), info.st_uid, info.st_gid);  // as far as this user may
  Status status = approve(target, draft);
  if (status.ok() && ::rename(draft.c_str(), target.c_str()) != 0) {
    status = Status::Other("can't replace " + path + ": " + std::strerror(errno));
  }
  if (!status.ok()) {
    ::unlink(draft.c_str());
  }
  return status;
}

}  // namespace

Result<std::string> ReadText(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) {
    return Status::Usage("can't read " + path + ": " + std::strerror(errno));
  }
  Result<std::string> text = system::ReadAll(file, kMostEditedBytes);
  ::close(file);
  return text.ok() ? text : Status::Usage("can't read " + path + ": " + text.status().message());
}

Status CreateText(const std::string& path, const std::string& text, mode_t mode) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (file < 0) {
    return Status::Other("can't write " + path + ": " + std::strerror(errno));
  }
  (void)::fchmod(file, mode);
  errno = ENOSPC;  // the reason of a short write
  const bool whole = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                     ::fsync(file) == 0;
  const int error = errno;
  ::close(file);
  if (!whole) {
    ::unlink(path.c_str());
    return Status::Other("can't write " + path + ": " + std::strerror(error));
  }
  return Status::Ok();
}

Status ReplaceText(const std::string& path, const std::string& text) {
  return ReplaceByDraft(path, text,
                        [](const std::string&, const std::string&) { return Status::Ok(); });
}

Status ReplaceClusterFile(const std::string& path, const std::string& text,
                          const std::string& old) {
  const Result<std::string> original = ReadText(path);
  if (!original.ok()) {
    return original.status();
  }
  const auto approve = [&](const std::string& target, const std::string& draft) {
    // Keys and certificates come one after the other, so the file may still lack some.
    if (const Result<Cluster> read = LoadClusterToGiveKeys(draft); !read.ok()) {
      return read.status();
    }
    return old.empty() || ::link(target.c_str(), old.c_str()) == 0
               ? Status::Ok()
               : Status::Other("can't replace " + path + ": " + std::strerror(errno));
  };
  return ReplaceByDraft(path, WithEndsOf(original.value(), text), approve);
}

}  // namespace cairn::config
