#pragma once
// Recognizes the names node1 to node9, which are reserved for the keys and certificates of nodes.

#include <string_view>

namespace cairn::keys {

[[nodiscard]] inline bool IsNodeName(std::string_view name) {
  return name.size() == 5 && name.starts_with("node") && name.back() >= '1' && name.back() <= '9';
}

}  // namespace cairn::keys
