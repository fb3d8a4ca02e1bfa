#pragma once
// Recognizes states of older releases that keep large values externally. In format 5, a record
// (core/kv/record.h) may hold the location of its value in a block or in the base instead:
//
//   location  u32 length | u32 offset in the encoded block | u64 XXH3 of the value
//
// Such a state must not be served. Startup rebuilds it (migration.h), and verify can still compare
// it with a replay.

#include <cstdint>
#include <functional>
#include <string_view>

#include "core/kv/table.h"

namespace cairn::storage {

/// Returns the total size of the external values. If the state has format 5, reads all records and
/// calls `on_record` for each. Requires: kv::CheckFormat(state) is ok.
[[nodiscard]] std::uint64_t ExternalValueBytes(
    const kv::Table& state, const std::function<void()>& on_record = [] {});

/// Returns true if `stored` equals the key record `inline_record`, but with an external value.
[[nodiscard]] bool IsExternalFormOf(std::string_view stored, std::string_view inline_record);

}  // namespace cairn::storage
