#include "base/common/range_tree.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

namespace cairn {
namespace {

void CompareWithAList(unsigned seed) {
  std::mt19937 dice(seed);
  std::vector<std::string> keys;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    keys.emplace_back(1, letter);
  }
  const auto any_key = [&]() -> std::string_view { return keys[dice() % keys.size()]; };
  RangeTree<int> tree;
  std::map<std::pair<std::string_view, int>, std::string_view> ranges;
  const auto matching = [&](const auto& matches) {
    std::vector<int> ids;
    for (const auto& [start, to] : ranges) {
      if (matches(start.first, to.empty() ? "~" : to)) {
        ids.push_back(start.second);
      }
    }
    return ids;
  };
  for (int id = 0; id < 1000; ++id) {
    const std::size_t from = dice() % (keys.size() - 4);
    const std::string_view to = dice() % 20 == 0 ? std::string_view() : keys[from + 1 + dice() % 4];
    tree.Insert(keys[from], to, id);
    ranges[{keys[from], id}] = to;
    while (ranges.size() > dice() % 100) {
      const auto gone = std::next(ranges.begin(), static_cast<int>(dice() % ranges.size()));
      tree.Erase(gone->first.first, gone->first.second);
      ranges.erase(gone);
    }
    std::vector<std::string_view> sought = {any_key(), any_key(), any_key()};
    std::ranges::sort(sought);
    ASSERT_EQ(tree.Overlapping(sought[0], sought[1]), matching([&](auto first, auto end) {
                return first <= sought[1] && sought[0] < end;
              }));
    ASSERT_EQ(tree.ContainingAny(sought), matching([&](auto first, auto end) {
                return std::ranges::any_of(sought,
                                           [&](auto key) { return first <= key && key < end; });
              }));
    ASSERT_EQ(tree.Contains(sought[1]), !tree.Overlapping(sought[1], sought[1]).empty());
  }
}

TEST(RangeTreeTest, EverySearchMatchesAList) {
  for (unsigned seed = 1; seed <= 5; ++seed) {
    ASSERT_NO_FATAL_FAILURE(CompareWithAList(seed)) << seed;
  }
}

}  // namespace
}  // namespace cairn
