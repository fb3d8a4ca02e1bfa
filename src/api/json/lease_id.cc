#include "api/json/lease_id.h"

#include <charconv>

namespace cairn::json {

std::optional<api::LeaseId> ParseLease(const std::string& text) {
  api::LeaseId id = 0;
  const char* const end = text.data() + text.size();
  const bool negative = text.starts_with('-');
  const auto [at, error] = std::from_chars(text.data() + (negative ? 1 : 0), end, id, 16);
  constexpr api::LeaseId kMostNegative = api::LeaseId{1} << 63U;
  if (error != std::errc() || at != end || id == 0 || (negative && id > kMostNegative)) {
    return std::nullopt;
  }
  return negative ? 0 - id : id;
}

}  // namespace cairn::json
