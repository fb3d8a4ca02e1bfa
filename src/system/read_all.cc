#include "system/read_all.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "system/clock.h"

namespace cairn::system {
namespace {

/// Time for the writer of a pipe to fill it again.
constexpr Micros kGatherTime = 20'000;

bool IsReadableBy(int descriptor, Micros time) {
  pollfd input{descriptor, POLLIN, 0};
  return ::poll(&input, 1, static_cast<int>((time - std::min(time, MonotonicNow())) / 1000)) > 0;
}

Result<std::string> ReadUpTo(int descriptor, std::size_t most, bool waits) {
  constexpr std::size_t kPiece = std::size_t{64} * 1024;
  std::string text;
  std::size_t length = 0;
  const Micros until = MonotonicNow() + kGatherTime;
  while (length < most && (waits || length == 0 || IsReadableBy(descriptor, until))) {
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
