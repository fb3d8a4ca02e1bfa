#pragma once
// Encodes the emphasis of a log line as escape sequences, which `cairn dev` reads from its nodes.

#include <string>
#include <string_view>

#include "base/system/log_context.h"

namespace cairn::node {

inline constexpr std::string_view kEndOfEmphasis = "\033[m";

/// Returns the escape sequence that starts the emphasis, or "" for kNone.
[[nodiscard]] constexpr std::string_view EmphasisEscape(system::Emphasis emphasis) {
  return emphasis == system::Emphasis::kBold      ? "\033[1m"
         : emphasis == system::Emphasis::kDim     ? "\033[2m"
         : emphasis == system::Emphasis::kSummary ? "\033[22m"  // normal intensity
                                                  : "";
}

/// Removes the escape sequences of a line's emphasis, and returns that emphasis.
inline system::Emphasis TakeEmphasis(std::string* line) {
  for (const system::Emphasis emphasis :
       {system::Emphasis::kBold, system::Emphasis::kDim, system::Emphasis::kSummary}) {
    const std::string_view escape = EmphasisEscape(emphasis);
    if (const std::size_t at = line->find(escape);
        at != std::string::npos && line->ends_with(kEndOfEmphasis)) {
      line->erase(line->size() - kEndOfEmphasis.size()).erase(at, escape.size());
      return emphasis;
    }
  }
  return system::Emphasis::kNone;
}

}  // namespace cairn::node
