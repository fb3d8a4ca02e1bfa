#include "chain/recovery.h"

#include <charconv>

namespace cairn::chain {

std::string FormatRecovery(const Recovery& recovery) {
  return std::to_string(recovery.first) + ":" + recovery.second.Hex();
}

std::optional<Recovery> ParseRecovery(std::string_view word) {
  const std::size_t colon = word.find(':');
  if (colon == std::string_view::npos) {
    return std::nullopt;
  }
  Slot slot = 0;
  const char* const end = word.data() + colon;
  const auto parsed = std::from_chars(word.data(), end, slot);
  const std::optional<Hash> hash = ParseHash(word.substr(colon + 1));
  return parsed.ptr == end && parsed.ec == std::errc() && hash
             ? std::optional(std::pair(slot, *hash))
             : std::nullopt;
}

bool IsRecovery(std::size_t named, std::size_t members) {
  return named > 0 && named + QuorumOf(members) > members;
}

Result<SignerList> SignersAfterRecovery(const SignerList& before, Slot slot,
                                        std::string_view value) {
  const Result<SignerList> named = DecodeSigners(value);
  const bool skips =
      named.ok() && named->signers.size() == before.signers.size() && named->last > before.last;
  return SignersAfter({skips ? named->last : before.last, before.signers}, slot, value);
}

}  // namespace cairn::chain
