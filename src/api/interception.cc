#include "api/interception.h"

#include <algorithm>

namespace cairn::api {

std::string IdentityOf(std::string_view name) {
  constexpr std::size_t kLongNumber = 8;
  std::string identity;
  while (!name.empty()) {
    const std::size_t digits = std::min(name.find_first_not_of("0123456789abcdef-"), name.size());
    const std::string_view chunk = name.substr(0, std::max<std::size_t>(digits, 1));
    identity += digits >= kLongNumber ? "*" : chunk;
    name.remove_prefix(chunk.size());
  }
  return identity;
}

}  // namespace cairn::api
