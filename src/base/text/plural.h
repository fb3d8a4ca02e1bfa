#pragma once
// Formats a count together with its noun.

#include <cstdint>
#include <string>

#include "base/text/text.h"

namespace cairn::text {

/// Returns "1 block" or "1,234 blocks". The plural of `noun` must be formed with an "s".
[[nodiscard]] inline std::string Plural(std::uint64_t count, const char* noun) {
  return CountText(count) + " " + noun + (count == 1 ? "" : "s");
}

}  // namespace cairn::text
