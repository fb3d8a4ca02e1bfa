#include "base/system/home.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <vector>

namespace cairn::system {
namespace {

constexpr std::size_t kUserRecordBytes = 16 * 1024;

/// Empty if it is unknown. No name: this process's user.
std::string HomeOf(const std::string& user) {
  if (const char* home = std::getenv("HOME"); user.empty() && home != nullptr && *home == '/') {
    return home;
  }
  passwd record{};
  passwd* found = nullptr;
  std::vector<char> room(kUserRecordBytes);
  (void)(user.empty() ? ::getpwuid_r(::geteuid(), &record, room.data(), room.size(), &found)
                      : ::getpwnam_r(user.c_str(), &record, room.data(), room.size(), &found));
  return found == nullptr ? "" : record.pw_dir;
}

bool Exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace

Result<std::string> ExpandHome(const std::string& path, const std::string& base) {
  if (!path.starts_with('~')) {
    return path;
  }
  const std::size_t end = std::min(path.find('/'), path.size());
  const std::string home = HomeOf(path.substr(1, end - 1));
  const std::string expanded = home + path.substr(end);
  const std::string literal = "./" + path;
  if (Exists(base + "/" + path)) {
    if (!home.empty() && Exists(expanded)) {
      return Status::Usage(path + " may mean " + expanded + " or " + literal +
                           ", and both exist; write one of these");
    }
    return literal;
  }
  if (!home.empty()) {
    return expanded;
  }
  if (end == path.size() && end > 1) {
    return literal;  // a file such as ~old.proof
  }
  return Status::Usage("the home folder " + path.substr(0, end) +
                       " is unknown; write the whole path, or " + literal +
                       " for a folder of that name");
}

std::string StateDirectory(const std::string& name) {
  // The XDG standard says that a relative path must be ignored.
  if (const char* state = std::getenv("XDG_STATE_HOME"); state != nullptr && *state == '/') {
    return state + ("/cairn/" + name);
  }
  const char* home = std::getenv("HOME");
  return home != nullptr && *home == '/' ? home + ("/.local/state/cairn/" + name) : "";
}

}  // namespace cairn::system
