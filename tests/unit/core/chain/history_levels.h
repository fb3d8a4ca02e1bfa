#pragma once
// A history in memory: the tree, the levels that a node keeps in files, and the root at each size.

#include <algorithm>
#include <vector>

#include "core/chain/history_tree.h"
#include "core/chain/merkle.h"

namespace cairn::chain {

struct History {
  HistoryTree tree;
  std::vector<std::vector<Hash>> levels;
  std::vector<Hash> roots{MerkleRoot({})};

  void Append(const Hash& block) {
    const std::vector<Hash> entries = tree.Append(block);
    levels.resize(std::max(levels.size(), entries.size()));
    for (std::size_t level = 0; level < entries.size(); ++level) {
      levels[level].push_back(entries[level]);
    }
    roots.push_back(tree.Root());
  }

  [[nodiscard]] LevelReader Read() const {
    return [this](std::size_t level, std::uint64_t first, std::size_t count) {
      if (level >= levels.size() || first + count > levels[level].size()) {
        return std::vector<Hash>{};
      }
      const auto begin = levels[level].begin() + static_cast<long>(first);
      return std::vector<Hash>(begin, begin + static_cast<long>(count));
    };
  }
};

}  // namespace cairn::chain
