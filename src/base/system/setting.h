#pragma once
// Reads a setting that the user gives as an option or as an environment variable.

#include <cstdlib>
#include <string>

#include "base/common/status.h"

namespace cairn::system {

/// Returns `option`, else the value of `variable`, else an empty string. Fails if the variable is
/// needed and empty, as after `NAME=$MISSPELLED`, because the default may be another cluster or key.
[[nodiscard]] inline Result<std::string> ReadSetting(const std::string& option,
                                                     const std::string& variable) {
  const char* const value = option.empty() ? std::getenv(variable.c_str()) : nullptr;
  if (value != nullptr && *value == '\0') {
    return Status::Usage(variable + " is empty; give it a value, or unset it");
  }
  return value == nullptr ? option : std::string(value);
}

}  // namespace cairn::system
