#pragma once
// The digests by which nodes compare their states (core/replica/state_comparison.h). They detect
// accidents, not forgeries. Different releases compare them, so their definition must never change.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "core/kv/outcome.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// Extends `digest` by the outcomes and the effects (changes.h) of one block.
[[nodiscard]] std::uint64_t DigestOutcomes(std::uint64_t digest, std::span<const Outcome> outcomes,
                                           std::string_view effects);

/// Returns the digest of all rows that the chain determines, regardless of the node's base. Calls
/// `should_continue` with the size of each row, and returns nullopt if that call returns false.
[[nodiscard]] std::optional<std::uint64_t> DigestState(
    const TableView& table, const std::function<bool(std::size_t bytes)>& should_continue);

}  // namespace cairn::kv
