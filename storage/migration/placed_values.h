#pragma once
// Recognizes the states of older releases that lack large values. In format 5, a record (core/kv/record.h)
// may be placed: instead of the value, it has the value's location in its block or in the base.
//
//   location  u32 length | u32 offset in the encoded block | u64 XXH3 of the value
//
// Such a state must not be served. A start rebuilds it (migration.h), and verify compares it.

#include <cstdint>
#include <functional>
#include <string_view>

#include "core/kv/table.h"

namespace cairn::storage {

/// Returns the total length of the values that the state lacks. It reads all records if the state has
/// format 5, and calls `tick` for each. Requires: kv::CheckFormat(state) is ok.
[[nodiscard]] std::uint64_t PlacedBytes(
    const kv::Table& state, const std::function<void()>& tick = [] {});

/// Returns true if `stored` is the placed form of `whole`. Both are records of keys of the store.
[[nodiscard]] bool IsPlacedFormOf(std::string_view stored, std::string_view whole);

}  // namespace cairn::storage
