#pragma once
// Checks the host of a node in a cluster file.

#include <string>

namespace cairn::config {

[[nodiscard]] bool IsLoopback(const std::string& host);
/// Returns true for a name or an address by which others can reach the node.
[[nodiscard]] bool IsValidHost(const std::string& host);
/// Returns the host without its port or brackets, or an empty string if it has neither.
[[nodiscard]] std::string SuggestBareHost(const std::string& host);

}  // namespace cairn::config
