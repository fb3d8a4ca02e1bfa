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
bool Add(const std::optional<Hash>& root, MerklePath* path) {
  if (root) {
    path->push_back(*root);
  }
  return root.has_value();
}

/// Implements RFC 9162, section 2.1.4.1, for the leaves [begin, end). `known` is true while the
/// range starts at leaf 0, so that it may be the older tree, whose root the verifier already has.
bool AddConsistency(std::uint64_t old_size, std::uint64_t begin, std::uint64_t end, bool known,
                    const SubtreeRoot& root_of, MerklePath* path) {
  if (old_size == end) {
    return known || Add(root_of(begin, end), path);
  }
  const std::uint64_t middle = begin + LeftOf(end - begin);
  return old_size <= middle ? AddConsistency(old_size, begin, middle, known, root_of, path) &&
                                  Add(root_of(middle, end), path)
                            : AddConsistency(old_size, middle, end, false, root_of, path) &&
                                  Add(root_of(begin, middle), path);
}

/// A position on the way to the root: a node's index in its level, and that level's last index.
struct Climb {
  std::uint64_t index;
  std::uint64_t last;

  [[nodiscard]] bool AtRoot() const { return last == 0; }
  [[nodiscard]] bool HasLeftNeighbour() const { return (index & 1) != 0 || index == last; }
  void Up() {
    index >>= 1;
    last >>= 1;
  }
  /// A last node without a right sibling moves up unchanged until it has a left sibling.
  void SkipEmptyLevels() {
    while (index != 0 && (index & 1) == 0) {
      Up();
    }
  }
};

}  // namespace

Hash LeafOf(std::string_view entry) { return Sha256({"\x00"sv, entry}); }

Hash NodeOver(const Hash& left, const Hash& right) {
  return Sha256({"\x01"sv, ViewOf(left.bytes), ViewOf(right.bytes)});
}

std::uint64_t LeftOf(std::uint64_t size) {
  CAIRN_CHECK(size > 1, "a single leaf has no subtrees");
  return std::bit_floor(size - 1);
}

std::optional<MerklePath> InclusionPath(std::uint64_t index, std::uint64_t size,
                                        const SubtreeRoot& root_of) {
  CAIRN_CHECK(index < size, "the leaf is in the tree");
  MerklePath path;  // from the root down
  std::uint64_t begin = 0;
  for (std::uint64_t end = size; end - begin > 1;) {
    const std::uint64_t middle = begin + LeftOf(end - begin);
    const bool left = index < middle;
    if (!Add(left ? root_of(middle, end) : root_of(begin, middle), &path)) {
      return std::nullopt;
    }
    (left ? end : begin) = middle;
  }
  return MerklePath(path.rbegin(), path.rend());
}

std::optional<MerklePath> ConsistencyPath(std::uint64_t old_size, std::uint64_t size,
                                          const SubtreeRoot& root_of) {
  CAIRN_CHECK(old_size > 0 && old_size <= size, "the older tree is not empty, and not larger");
  MerklePath path;
  return AddConsistency(old_size, 0, size, true, root_of, &path) ? std::optional(std::move(path))
                                                                 : std::nullopt;
}

MerklePath PathAmong(std::span<const Hash> leaves, std::uint64_t index) {
  return *InclusionPath(index, leaves.size(), [&](std::uint64_t begin, std::uint64_t end) {
    const std::span<const Hash> some = leaves.subspan(begin, end - begin);
    return std::optional(MerkleRoot({some.begin(), some.end()}));
  });
}

std::optional<Hash> RootAbove(std::uint64_t index, std::uint64_t size, const Hash& leaf,
                              std::span<const Hash> path) {
  if (index >= size) {
    return std::nullopt;
  }
  Climb climb{index, size - 1};
  Hash root = leaf;
  for (const Hash& beside : path) {
    if (climb.AtRoot()) {
      return std::nullopt;
    }
    if (climb.HasLeftNeighbour()) {
      root = NodeOver(beside, root);
      climb.SkipEmptyLevels();
    } else {
      root = NodeOver(root, beside);
    }
    climb.Up();
  }
  return climb.AtRoot() ? std::optional(root) : std::nullopt;
}

bool Continues(std::uint64_t old_size, const Hash& old_root, std::uint64_t size, const Hash& root,
               std::span<const Hash> path) {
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
  Climb climb{old_size - 1, size - 1};
  while ((climb.index & 1) != 0) {
    climb.Up();
  }
  for (const Hash& beside : path.subspan(whole ? 0 : 1)) {
    if (climb.AtRoot()) {
      return false;
    }
    if (climb.HasLeftNeighbour()) {
      older = NodeOver(beside, older);
      newer = NodeOver(beside, newer);
      climb.SkipEmptyLevels();
    } else {
      newer = NodeOver(newer, beside);
    }
    climb.Up();
  }
  return climb.AtRoot() && older == old_root && newer == root;
}

}  // namespace cairn::chain
