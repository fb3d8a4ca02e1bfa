#include "system/read_all.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace cairn::system {
namespace {

Result<std::string> ReadUpTo(int descriptor, std::size_t most, bool waits) {
  constexpr std::size_t kPiece = std::size_t{64} * 1024;
  std::string text;
  std::size_t length = 0;
  pollfd input{descriptor, POLLIN, 0};
  while (length < most && (waits || length == 0 || ::poll(&input, 1, 0) > 0)) {
    text.resize(std::min(most, length + kPiece));
    const ssize_t got = ::read(descriptor, text.data() + length, text.size() - length);
    if (got < 0 && errno != EINTR) {
      return Status::Other(std::strerror(errno));
    }
    if (got == 0) {
      break;
    }
    length += got > 0 ? static_cast<std::size_t>(got) : 0;
  }
  text.resize(length);
  return text;
}

}  // namespace

Result<std::string> ReadAll(int descriptor, std::size_t most) {
  return ReadUpTo(descriptor, most, true);
}

Result<std::string> ReadSome(int descriptor, std::size_t most) {
  return ReadUpTo(descriptor, most, false);
}

}  // namespace cairn::system
