#pragma once
// Formats a count together with its noun.

#include <cstdint>
#include <string>

#include "base/text/text.h"

namespace cairn::text {

/// Returns "1 block" or "1,234 blocks". `ending` forms the plural of `noun`.
[[nodiscard]] inline std::string Plural(std::uint64_t count, const char* noun,
                                        const char* ending = "s") {
  return CountText(count) + " " + noun + (count == 1 ? "" : ending);
}

}  // namespace cairn::text
