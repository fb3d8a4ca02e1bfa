#pragma once
// At a terminal, the log lines that explain a restart are bold, and those with ports, hashes and limits are dim.

#include <algorithm>
#include <array>
#include <string_view>

namespace cairn::cli {

/// Returns the escape sequence for a log message of level info, or nothing for an ordinary message.
[[nodiscard]] inline std::string_view EmphasisOf(std::string_view message) {
  constexpr std::array<std::string_view, 6> kDetails = {"(genesis ",        " replayed in ",
                                                        "listens on ",      "holds up to ",
                                                        "whose block 1 is", "cluster key"};
  const auto appears = [message](std::string_view part) {
    return message.find(part) != std::string_view::npos;
  };
  return message.starts_with("recovery ")         ? "\033[1m"
         : std::ranges::any_of(kDetails, appears) ? "\033[2m"
                                                  : "";
}

/// Like EmphasisOf, for a whole line of a node's log with its time and level.
[[nodiscard]] inline std::string_view EmphasisOfLine(std::string_view line) {
  constexpr std::string_view kLevel = " info ";
  constexpr std::size_t kLevelAt = std::string_view("2024-05-01T12:00:00.000Z node 1").size();
  return line.find(kLevel) == kLevelAt ? EmphasisOf(line.substr(kLevelAt + kLevel.size())) : "";
}

}  // namespace cairn::cli
