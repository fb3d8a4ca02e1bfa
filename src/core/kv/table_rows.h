#pragma once
// The rows of the table that code outside the state machine must know. state_machine.h lists all rows.

#include <cstdint>
#include <string_view>

#include "base/common/version.h"

namespace cairn::kv {

/// The format of the table, and the first byte of kPositionRow.
inline constexpr std::uint8_t kTableVersion = 4;
/// Older releases write this format. It differs only in that records may be placed (record.h).
inline constexpr std::uint8_t kTableVersionWithPlaces = 5;
/// This format differs from kTableVersion only in that records may be separate (record.h).
inline constexpr std::uint8_t kTableVersionWithSeparateValues = 6;

[[nodiscard]] constexpr std::uint8_t TableVersionAt(ClusterVersion version) {
  return version >= kFifthVersion ? kTableVersionWithSeparateValues : kTableVersion;
}

/// No key is below this one.
inline constexpr std::string_view kPositionRow = "a";
/// The keys of effects (changes.h) and of their pieces begin with the first, and lie below the second.
inline constexpr std::string_view kEffectRows = "e";
inline constexpr std::string_view kBehindEffectRows = "f";
inline constexpr std::string_view kSignersRow = "i";
inline constexpr std::string_view kMembersRow = "n";
inline constexpr std::string_view kVersionRow = "v";

}  // namespace cairn::kv
