#pragma once
// Builds and verifies inclusion and consistency proofs (RFC 9162, sections 2.1.3 and 2.1.4) for the
// Merkle tree of merkle.h. A path lists the sibling hashes from a leaf or an older tree up to the
// root, lowest first. The index and the tree sizes alone determine its length and shape.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/common/types.h"

namespace cairn::chain {

using MerklePath = std::vector<Hash>;
/// Returns the root over the leaves [begin, end) of a tree, or nullopt if it can't be read.
using SubtreeRootFn = std::function<std::optional<Hash>(std::uint64_t begin, std::uint64_t end)>;

[[nodiscard]] Hash HashLeaf(std::string_view entry);
[[nodiscard]] Hash HashChildren(const Hash& left, const Hash& right);
/// Returns the largest power of two below `size`. Requires: size > 1.
[[nodiscard]] std::uint64_t LeftSubtreeSize(std::uint64_t size);

/// Returns the path that proves leaf `index` of a tree with `size` leaves, or nullopt if `root_of`
/// fails. Requires: index < size.
[[nodiscard]] std::optional<MerklePath> InclusionPath(std::uint64_t index, std::uint64_t size,
                                                      const SubtreeRootFn& root_of);
/// Returns the path that proves that the tree with `old_size` leaves is a prefix of the tree with
/// `size` leaves, or nullopt if `root_of` fails. Requires: 0 < old_size <= size.
[[nodiscard]] std::optional<MerklePath> ConsistencyPath(std::uint64_t old_size, std::uint64_t size,
                                                        const SubtreeRootFn& root_of);
/// Like InclusionPath, for a small tree in memory. Requires: index < leaves.size().
[[nodiscard]] MerklePath InclusionPathFromLeaves(std::span<const Hash> leaves, std::uint64_t index);

/// Computes the root of a tree with `size` leaves that has `leaf` at `index`. Returns nullopt if
/// the index is out of range or the path has the wrong length.
[[nodiscard]] std::optional<Hash> RootFromInclusionPath(std::uint64_t index, std::uint64_t size,
                                                        const Hash& leaf,
                                                        std::span<const Hash> path);
/// Returns true if `path` proves that the older tree is a prefix of the newer tree. Returns false
/// for an empty older tree, which is a prefix of every tree and so proves nothing.
[[nodiscard]] bool VerifyConsistency(std::uint64_t old_size, const Hash& old_root,
                                     std::uint64_t size, const Hash& root,
                                     std::span<const Hash> path);

}  // namespace cairn::chain
