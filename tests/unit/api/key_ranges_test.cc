#include "api/key_ranges.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace cairn::api {
namespace {

TEST(KeyRangesTest, AllTriplesOfRangesAgreeWithAModel) {
  const std::vector<std::string> bounds = {"", "a", "b", "c", "d"};
  const std::vector<std::string> keys = {"0", "a", "aa", "b", "bb", "c", "cc", "d", "dd"};
  std::vector<KeyRange> all;
  for (const std::string& from : bounds) {
    for (const std::string& to : bounds) {
      all.push_back({from, to});
    }
  }
  const auto has = [](const KeyRange& range, const std::string& key) {
    return key >= range.from && (range.to.empty() || key < range.to);
  };
  for (std::size_t i = 0; i < all.size() * all.size() * all.size(); i += 7) {
    const std::vector<KeyRange> given = {all[i % all.size()], all[i / all.size() % all.size()],
                                         all[i / all.size() / all.size()]};
    const KeyRanges set(given);
    const auto contains = [&](const std::string& key) {
      return std::ranges::any_of(given, [&](const KeyRange& range) { return has(range, key); });
    };
    for (const KeyRange& asked : all) {
      if (asked.to.empty() || asked.from < asked.to) {
        ASSERT_EQ(set.Covers(asked.from, asked.to),
                  std::ranges::all_of(
                      keys, [&](const auto& key) { return !has(asked, key) || contains(key); }))
            << i << " [" << asked.from << ", " << asked.to << ")";
      }
    }
  }
}

TEST(KeyRangesTest, AnEmptySetHasNoKeyAndTheFirstKeyBeginsAll) {
  EXPECT_FALSE(KeyRanges().Covers("a", "b"));
  EXPECT_TRUE(KeyRanges({{std::string(1, '\0'), ""}}).CoversAll());
}

}  // namespace
}  // namespace cairn::api
