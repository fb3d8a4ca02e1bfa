#include "base/keys/credential.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

namespace cairn::keys {
namespace {

/// The placeholder that the unit's SetCredential supplies for a missing file. Every key is longer.
constexpr std::string_view kNoCredential = "none";

}  // namespace

Result<std::string> PathOrCredential(const std::string& path, const std::string& name) {
  const char* const folder = std::getenv("CREDENTIALS_DIRECTORY");
  if (folder == nullptr || ::faccessat(AT_FDCWD, path.c_str(), R_OK, AT_EACCESS) == 0 ||
      errno != EACCES) {
    return path;
  }
  std::string copy = std::string(folder) + "/" + name;
  std::error_code error;
  if (std::filesystem::file_size(copy, error) <= kNoCredential.size() || error) {
    return Status::Usage("this service may not read " + path +
                         ", and systemd has given it no copy; check that the file exists and that "
                         "the unit has the line LoadCredential=" +
                         name + ":" + path + ", then restart the service");
  }
  return copy;
}

}  // namespace cairn::keys
