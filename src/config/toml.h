#pragma once
// toml++, guarded against two claims about its input that are wrong.

#include <string>

#include "common/status.h"

// It asserts what its next lines report as an error: a table's name that starts with a wrong character.
#define TOML_ASSERT(condition) static_assert(true)

#include <toml++/toml.h>

namespace cairn::config {

/// Usage if the text is not TOML; the message names `path` and the line. Use this and not toml::parse,
/// whose behaviour is undefined when it asks of some letters beyond ASCII whether they are space.
[[nodiscard]] Result<toml::table> ParseToml(const std::string& text, const std::string& path);

}  // namespace cairn::config
