#include "offline/file_source.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <map>
#include <memory>
#include <span>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

constexpr std::size_t kPeekBytes = 4096;

struct PeekedPipe {
  std::string front;
  backup::Source rest;
};

std::map<std::string, PeekedPipe>& PeekedPipes() {
  static std::map<std::string, PeekedPipe> pipes;
  return pipes;
}

Result<std::size_t> ReadFileBytes(int file, const std::string& name, std::span<char> buffer) {
  for (;;) {
    const ssize_t count = ::read(file, buffer.data(), buffer.size());
    if (count >= 0) {
      return static_cast<std::size_t>(count);
    }
    if (errno == EAGAIN) {  // Another process has made the input non-blocking.
      pollfd input{file, POLLIN, 0};
      (void)::poll(&input, 1, -1);
    } else if (errno != EINTR) {
      return storage::SystemError("read", name, errno);
    }
  }
}

}  // namespace

bool IsPipe(const std::string& path) {
  std::error_code ignored;
  return path == "-" || std::filesystem::is_other(path, ignored);
}

backup::Source MakeFileSource(const std::string& path) {
  if (const auto peeked = PeekedPipes().extract(path)) {
    const backup::Source& rest = peeked.mapped().rest;
    return {rest.name, [front = backup::MemorySource("", peeked.mapped().front),
                        rest](std::span<char> buffer) {
              const std::size_t count = front.read(buffer).value();
              return count > 0 ? Result<std::size_t>(count) : rest.read(buffer);
            }};
  }
  if (path == "-") {
    const std::string name = "standard input";
    return {name,
            [name](std::span<char> buffer) { return ReadFileBytes(STDIN_FILENO, name, buffer); }};
  }
  return {path, [path, file = std::make_shared<storage::FileDescriptor>()](std::span<char> buffer) {
            if (!file->valid()) {
              *file = storage::FileDescriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
            }
            return file->valid() ? ReadFileBytes(file->get(), path, buffer)
                                 : storage::SystemError("open", path, errno);
          }};
}

Result<std::string> ReadSource(const backup::Source& source, std::size_t count) {
  std::string bytes(count, '\0');
  for (std::size_t size = 0; size < bytes.size();) {
    const Result<std::size_t> read = source.read(std::span(bytes).subspan(size));
    CAIRN_RETURN_IF_ERROR(read.status());
    size += read.value();
    if (read.value() == 0) {
      bytes.resize(size);
    }
  }
  return bytes;
}

Result<std::string> PeekFile(const std::string& path) {
  if (path == "-" && ::isatty(STDIN_FILENO) == 1) {
    return Status::Usage("standard input is a terminal; name a file, or pipe it in");
  }
  backup::Source source = MakeFileSource(path);
  Result<std::string> front = ReadSource(source, kPeekBytes);
  if (front.ok() && IsPipe(path)) {
    PeekedPipes()[path] = {front.value(), std::move(source)};
  }
  return front;
}

}  // namespace cairn::offline
