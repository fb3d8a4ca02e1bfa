#include "core/chain/recovery.h"

#include <algorithm>
#include <charconv>

namespace cairn::chain {
namespace {

/// Older releases ignore the key of a kIdentify request.
constexpr std::string_view kRenewalKey = "renew";

}  // namespace

std::string FormatRecovery(const RecoveryId& recovery) {
  return std::to_string(recovery.first) + ":" + recovery.second.Hex();
}

std::optional<RecoveryId> ParseRecovery(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) {
    return std::nullopt;
  }
  Slot slot = 0;
  const char* const end = text.data() + colon;
  const auto parsed = std::from_chars(text.data(), end, slot);
  const std::optional<Hash> hash = ParseHash(text.substr(colon + 1));
  return parsed.ptr == end && parsed.ec == std::errc() && hash
             ? std::optional(std::pair(slot, *hash))
             : std::nullopt;
}

bool IsRecovery(std::size_t named, std::size_t members) {
  return named > 0 && named + QuorumOf(members) > members;
}

bool IsRecovery(const SignerList& before, std::string_view value) {
  const Result<SignerList> named = DecodeSigners(value);
  if (!named.ok()) {
    return false;
  }
  return before.regrouped || named->regrouped
             ? named->recovery
             : IsRecovery(named->signers.size(), before.signers.size());
}

Request MakeRenewalRequest(const SignerList& current) {
  Request request = MakeRecoveryRequest(current, current.signers);
  request.key = kRenewalKey;
  return request;
}

bool IsRenewal(const Request& request) {
  return IsIdentifyRequest(request) && request.key == kRenewalKey;
}

Result<SignerList> SignersAfterRecovery(const SignerList& before, Slot slot,
                                        std::string_view value) {
  const Result<SignerList> named = DecodeSigners(value);
  SignerList followed = before;
  if (IsRecovery(before, value) &&
      (named->regrouped || named->signers.size() == before.signers.size())) {
    followed.last_slot = std::max(before.last_slot, named->last_slot);
  }
  return SignersAfter(followed, slot, value);
}

}  // namespace cairn::chain
