#include "base/system/home.h"

#include <unistd.h>

#include <cstdlib>

namespace cairn::system {
namespace {

bool Exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace

Result<std::string> ExpandHome(const std::string& path, const std::string& base) {
  if (!path.starts_with('~')) {
    return path;
  }
  const char* const home = std::getenv("HOME");
  const std::string literal = "./" + path;
  if (home == nullptr || *home != '/' || (path != "~" && path[1] != '/')) {
    return Status::Usage(
        "cairn expands only ~/, and only if $HOME is set; write the whole path, or " + literal +
        " for a file of that name");
  }
  const std::string expanded = home + path.substr(1);
  if (!Exists(base + "/" + path)) {
    return expanded;
  }
  if (Exists(expanded)) {
    return Status::Usage(path + " may mean " + expanded + " or " + literal +
                         ", and both exist; write one of these");
  }
  return literal;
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
