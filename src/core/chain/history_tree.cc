#include "core/chain/history_tree.h"

#include <bit>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "core/chain/merkle.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

/// Computes the root of a full subtree from at most 128 entries of one level.
std::optional<Hash> FullSubtreeRoot(std::uint64_t begin, std::uint64_t width,
                                    const LevelReader& read) {
  const int height = std::countr_zero(width);
  const int level = height / kLevelBits;
  const std::size_t count = std::size_t{1} << (height % kLevelBits);
  std::vector<Hash> entries =
      read(static_cast<std::size_t>(level), begin >> (level * kLevelBits), count);
  return entries.size() == count ? std::optional(MerkleRoot(std::move(entries))) : std::nullopt;
}

std::optional<Hash> ComputeSubtreeRoot(std::uint64_t begin, std::uint64_t end,
                                       const LevelReader& read) {
  CAIRN_CHECK(begin < end, "a subtree has leaves");
  if (std::has_single_bit(end - begin)) {
    return FullSubtreeRoot(begin, end - begin, read);
  }
  const std::uint64_t middle = begin + LeftSubtreeSize(end - begin);
  const std::optional<Hash> left = FullSubtreeRoot(begin, middle - begin, read);
  const std::optional<Hash> right = ComputeSubtreeRoot(middle, end, read);
  return left && right ? std::optional(HashChildren(*left, *right)) : std::nullopt;
}

}  // namespace

std::optional<HistoryTree> HistoryTree::Load(std::uint64_t size, const LevelReader& read) {
  HistoryTree tree;
  while (tree.size_ < size) {
    const std::uint64_t width = std::bit_floor(size - tree.size_);
    const std::optional<Hash> peak = FullSubtreeRoot(tree.size_, width, read);
    if (!peak) {
      return std::nullopt;
    }
    tree.peaks_.push_back(*peak);
    tree.size_ += width;
  }
  return tree;
}

std::vector<Hash> HistoryTree::Append(const Hash& block) {
  return AppendLeaf(HashLeaf(ViewOf(block.bytes)));
}

std::vector<Hash> HistoryTree::AppendLeaf(const Hash& leaf) {
  Hash top = leaf;
  std::vector<Hash> entries{top};
  const int merged = std::countr_one(size_);  // subtrees that the new block completes
  for (int height = 1; height <= merged; ++height) {
    top = HashChildren(peaks_.back(), top);
    peaks_.pop_back();
    if (height % kLevelBits == 0) {
      entries.push_back(top);
    }
  }
  peaks_.push_back(top);
  ++size_;
  return entries;
}

Hash HistoryTree::Root() const {
  if (peaks_.empty()) {
    return MerkleRoot({});
  }
  Hash root = peaks_.back();
  for (std::size_t i = peaks_.size() - 1; i-- > 0;) {
    root = HashChildren(peaks_[i], root);
  }
  return root;
}

SubtreeRootFn MakeSubtreeRootFn(LevelReader read) {
  return [read = std::move(read)](std::uint64_t begin, std::uint64_t end) {
    return ComputeSubtreeRoot(begin, end, read);
  };
}

}  // namespace cairn::chain
