#pragma once
// A file in memory, for readers that take a path.

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string>
#include <string_view>

#include "base/common/check.h"

namespace cairn::fuzz {

/// Returns the path of a private file with this content. The next call overwrites the file.
inline const std::string& FileWith(std::string_view bytes) {
  static const int file = ::memfd_create("fuzz", MFD_CLOEXEC);
  static const std::string path = "/proc/self/fd/" + std::to_string(file);
  CAIRN_CHECK(
      ::fchmod(file, 0600) == 0 && ::ftruncate(file, 0) == 0 &&
          ::pwrite(file, bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size()),
      "the file in memory is writable");
  return path;
}

}  // namespace cairn::fuzz
