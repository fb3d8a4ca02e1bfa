#include "core/chain/merkle_path.h"

#include <bit>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "core/chain/merkle.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

using std::string_view_literals::operator""sv;

/// Returns false if the root could not be read.
bool AppendSubtreeRoot(const std::optional<Hash>& root, MerklePath* path) {
  if (root) {
    path->push_back(*root);
  }
  return root.has_value();
}

/// Implements RFC 9162, section 2.1.4.1, for the leaves [begin, end). `known` is true while the
/// range starts at leaf 0, so that it may be the older tree, whose root the verifier already has.
bool AppendConsistencyPath(std::uint64_t old_size, std::uint64_t begin, std::uint64_t end,
                           bool known, const SubtreeRootFn& root_of, MerklePath* path) {
  if (old_size == end) {
    return known || AppendSubtreeRoot(root_of(begin, end), path);
  }
  const std::uint64_t middle = begin + LeftSubtreeSize(end - begin);
  return old_size <= middle
             ? AppendConsistencyPath(old_size, begin, middle, known, root_of, path) &&
                   AppendSubtreeRoot(root_of(middle, end), path)
             : AppendConsistencyPath(old_size, middle, end, false, root_of, path) &&
                   AppendSubtreeRoot(root_of(begin, middle), path);
}

/// A position on the way to the root: a node's index in its level, and that level's last index.
struct TreeCursor {
  std::uint64_t index;
  std::uint64_t last;

  [[nodiscard]] bool AtRoot() const { return last == 0; }
  [[nodiscard]] bool HasLeftSibling() const { return (index & 1) != 0 || index == last; }
  void MoveUp() {
    index >>= 1;
    last >>= 1;
  }
  /// A last node without a right sibling moves up unchanged until it has a left sibling.
  void SkipEmptyLevels() {
    while (index != 0 && (index & 1) == 0) {
      MoveUp();
    }
  }
};

}  // namespace

Hash HashLeaf(std::string_view entry) { return Sha256({"\x00"sv, entry}); }

Hash HashChildren(const Hash& left, const Hash& right) {
  return Sha256({"\x01"sv, ViewOf(left.bytes), ViewOf(right.bytes)});
}

std::uint64_t LeftSubtreeSize(std::uint64_t size) {
  CAIRN_CHECK(size > 1, "a single leaf has no subtrees");
  return std::bit_floor(size - 1);
}

std::optional<MerklePath> InclusionPath(std::uint64_t index, std::uint64_t size,
                                        const SubtreeRootFn& root_of) {
  CAIRN_CHECK(index < size, "the leaf is in the tree");
  MerklePath path;  // from the root down
  std::uint64_t begin = 0;
  for (std::uint64_t end = size; end - begin > 1;) {
    const std::uint64_t middle = begin + LeftSubtreeSize(end - begin);
    const bool left = index < middle;
    if (!AppendSubtreeRoot(left ? root_of(middle, end) : root_of(begin, middle), &path)) {
      return std::nullopt;
    }
    (left ? end : begin) = middle;
  }
  return MerklePath(path.rbegin(), path.rend());
}

std::optional<MerklePath> ConsistencyPath(std::uint64_t old_size, std::uint64_t size,
                                          const SubtreeRootFn& root_of) {
  CAIRN_CHECK(old_size > 0 && old_size <= size, "the older tree is not empty, and not larger");
  MerklePath path;
  return AppendConsistencyPath(old_size, 0, size, true, root_of, &path)
             ? std::optional(std::move(path))
             : std::nullopt;
}

MerklePath InclusionPathFromLeaves(std::span<const Hash> leaves, std::uint64_t index) {
  return *InclusionPath(index, leaves.size(), [&](std::uint64_t begin, std::uint64_t end) {
    const std::span<const Hash> subtree = leaves.subspan(begin, end - begin);
    return std::optional(MerkleRoot({subtree.begin(), subtree.end()}));
  });
}

std::optional<Hash> RootFromInclusionPath(std::uint64_t index, std::uint64_t size, const Hash& leaf,
                                          std::span<const Hash> path) {
  if (index >= size) {
    return std::nullopt;
  }
  TreeCursor cursor{index, size - 1};
  Hash root = leaf;
  for (const Hash& sibling : path) {
    if (cursor.AtRoot()) {
      return std::nullopt;
    }
    if (cursor.HasLeftSibling()) {
      root = HashChildren(sibling, root);
      cursor.SkipEmptyLevels();
    } else {
      root = HashChildren(root, sibling);
    }
    cursor.MoveUp();
  }
  return cursor.AtRoot() ? std::optional(root) : std::nullopt;
}

bool VerifyConsistency(std::uint64_t old_size, const Hash& old_root, std::uint64_t size,
                       const Hash& root, std::span<const Hash> path) {
  if (old_size == 0 || old_size > size || (old_size == size) != path.empty()) {
    return false;
  }
  if (old_size == size) {
    return old_root == root;
  }
  // Both roots are computed from the last full subtree of the older tree. The path omits that
  // subtree if it is the whole older tree.
  const bool whole = std::has_single_bit(old_size);
  Hash older = whole ? old_root : path.front();
  Hash newer = older;
  TreeCursor cursor{old_size - 1, size - 1};
  while ((cursor.index & 1) != 0) {
    cursor.MoveUp();
  }
  for (const Hash& sibling : path.subspan(whole ? 0 : 1)) {
    if (cursor.AtRoot()) {
      return false;
    }
    if (cursor.HasLeftSibling()) {
      older = HashChildren(sibling, older);
      newer = HashChildren(sibling, newer);
      cursor.SkipEmptyLevels();
    } else {
      newer = HashChildren(newer, sibling);
    }
    cursor.MoveUp();
  }
  return cursor.AtRoot() && older == old_root && newer == root;
}

}  // namespace cairn::chain
