#include "api/json/lease_id.h"

#include <charconv>

namespace cairn::json {

std::optional<api::LeaseId> ParseLeaseId(const std::string& text) {
  api::LeaseId id = 0;
  const char* const end = text.data() + text.size();
  const bool negative = text.starts_with('-');
  const auto [parsed_end, error] = std::from_chars(text.data() + (negative ? 1 : 0), end, id, 16);
  constexpr api::LeaseId kMaxNegativeMagnitude = api::LeaseId{1} << 63U;
  if (error != std::errc() || parsed_end != end || id == 0 ||
      (negative && id > kMaxNegativeMagnitude)) {
    return std::nullopt;
  }
  return negative ? 0 - id : id;
}

}  // namespace cairn::json
