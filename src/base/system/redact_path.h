#pragma once
// Keeps a token that was given in place of a path out of error messages.

#include <filesystem>
#include <string>
#include <system_error>

#include "base/common/printable.h"

namespace cairn::system {

/// Returns true if the path looks like a secret and does not exist. Pass the path as it was typed.
[[nodiscard]] inline bool IsSecretGivenAsPath(const std::string& path) {
  std::error_code error;
  return MayBeSecret(path) && !std::filesystem::exists(path, error);
}

/// Returns `shown`, the display form of `path`, or a placeholder if IsSecretGivenAsPath(path).
[[nodiscard]] inline std::string RedactPath(const std::string& path, const std::string& shown) {
  return IsSecretGivenAsPath(path) ? std::string("the given path ") + kHiddenSecret : shown;
}

}  // namespace cairn::system
