#pragma once
// Proofs in a Merkle tree of RFC 6962 (core/chain/merkle.h has its shape), as RFC 9162 describes them in
// sections 2.1.3 and 2.1.4. A path has the hashes beside the way from a leaf, or from an older
// tree, up to the root, lowest first. Its length and shape follow from index and sizes alone.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/common/types.h"

namespace cairn::chain {

using MerklePath = std::vector<Hash>;
/// The root over the leaves begin … end - 1 of a tree. Nothing if it can't be read.
using SubtreeRoot = std::function<std::optional<Hash>(std::uint64_t begin, std::uint64_t end)>;

[[nodiscard]] Hash LeafOf(std::string_view entry);
[[nodiscard]] Hash NodeOver(const Hash& left, const Hash& right);
/// The leaves of the left subtree: the largest power of two below `size`. Requires: size > 1.
[[nodiscard]] std::uint64_t LeftOf(std::uint64_t size);

/// Shows that a leaf stands at `index` of a tree with `size` leaves. Nothing if a root can't be
/// read. Requires: index < size.
[[nodiscard]] std::optional<MerklePath> InclusionPath(std::uint64_t index, std::uint64_t size,
                                                      const SubtreeRoot& root_of);
/// Shows that a tree with `size` leaves begins with the `old_size` leaves of an older one. Nothing
/// if a root can't be read. Requires: 0 < old_size <= size.
[[nodiscard]] std::optional<MerklePath> ConsistencyPath(std::uint64_t old_size, std::uint64_t size,
                                                        const SubtreeRoot& root_of);
/// The path of a leaf in a small tree. Requires: index < leaves.size().
[[nodiscard]] MerklePath PathAmong(std::span<const Hash> leaves, std::uint64_t index);

/// The root of the tree with `size` leaves that has `leaf` at `index`. Nothing if the path has
/// another length than it must have there.
[[nodiscard]] std::optional<Hash> RootAbove(std::uint64_t index, std::uint64_t size,
                                            const Hash& leaf, std::span<const Hash> path);
/// Whether the path shows that the newer tree begins with the older one. False for an empty older
/// tree: every tree begins with it, so that would say nothing.
[[nodiscard]] bool Continues(std::uint64_t old_size, const Hash& old_root, std::uint64_t size,
                             const Hash& root, std::span<const Hash> path);

}  // namespace cairn::chain
