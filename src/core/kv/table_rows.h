#pragma once
// The table's format versions, and the row keys that code outside the state machine needs.
// state_machine.h lists all rows.

#include <cstdint>
#include <string_view>

#include "base/common/version.h"

namespace cairn::kv {

/// The format of the table, and the first byte of kPositionRow.
inline constexpr std::uint8_t kTableVersion = 4;
/// Written by older releases. It differs only in that records may be placed (record.h).
inline constexpr std::uint8_t kTableVersionWithPlacedValues = 5;
/// This format differs from kTableVersion only in that records may be separate (record.h).
inline constexpr std::uint8_t kTableVersionWithSeparateValues = 6;

[[nodiscard]] constexpr std::uint8_t TableVersionAt(ClusterVersion version) {
  return version >= kFifthVersion ? kTableVersionWithSeparateValues : kTableVersion;
}

/// The smallest key of the table.
inline constexpr std::string_view kPositionRow = "a";
/// The key range of all effects (changes.h) and their chunks. The end is exclusive.
inline constexpr std::string_view kEffectRowsBegin = "e";
inline constexpr std::string_view kEffectRowsEnd = "f";
inline constexpr std::string_view kSignersRow = "i";
inline constexpr std::string_view kMembersRow = "n";
inline constexpr std::string_view kVersionRow = "v";

}  // namespace cairn::kv
