#pragma once
// Assigns each node a colour that is the same in all outputs, so that its lines are easy to spot.

#include <array>
#include <string_view>

#include "base/common/types.h"

namespace cairn::cli {

inline constexpr std::string_view kNoColour = "\033[m";

/// Returns the escape sequence that starts the node's colour; kNoColour ends it.
[[nodiscard]] constexpr std::string_view NodeColour(NodeId node) {
  constexpr std::array<std::string_view, kMaxNodes> kColours = {"\033[32m", "\033[33m", "\033[36m",
                                                                "\033[35m", "\033[34m", "\033[92m",
                                                                "\033[93m", "\033[96m", "\033[95m"};
  return kColours.at((node + kMaxNodes - 1) % kMaxNodes);
}

}  // namespace cairn::cli
