#pragma once
// The names under which the nodes have their keys and certificates: node1 to node9.

#include <string_view>

namespace cairn::keys {

[[nodiscard]] inline bool IsNameOfANode(std::string_view name) {
  return name.size() == 5 && name.starts_with("node") && name.back() >= '1' && name.back() <= '9';
}

}  // namespace cairn::keys
