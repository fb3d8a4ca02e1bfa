#include <gtest/gtest.h>

#include <random>
#include <set>

#include "core/kv/store.h"

namespace cairn::kv {
namespace {

/// Steps over erased entries one by one, like a table on a disk, and counts the steps.
class TableWithErased : public MemoryTable {
 public:
  explicit TableWithErased(std::size_t patience) : patience_(patience) {}

  void Erase(std::string_view key) override {
    MemoryTable::Erase(key);
    erased_.emplace(key);
  }
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& how) const override {
    std::string rest;
    std::size_t steps = 0;
    for (auto at = erased_.lower_bound(from); at != erased_.end() && *at < to; ++at, ++steps) {
      if (how.most_erased != 0 && steps >= std::min(patience_, how.most_erased)) {
        rest = *at;
        break;
      }
    }
    steps_ += steps;
    bool goes_on = true;
    Scan(from, rest.empty() ? to : rest,
         [&](std::string_view key, std::string_view value) { return goes_on = visit(key, value); });
    return goes_on ? rest : "";
  }
  [[nodiscard]] std::size_t steps() const { return steps_; }

 private:
  std::size_t patience_;
  std::set<std::string, std::less<>> erased_;
  mutable std::size_t steps_ = 0;
};

std::vector<std::string> KeysIn(const Store& store, const api::KeySpan& span, std::size_t most) {
  std::vector<std::string> keys;
  store.ScanViews(span, [&](const EntryView& entry) {
    keys.emplace_back(entry.key);
    return keys.size() < most;
  });
  return keys;
}

std::vector<std::string> KeysInParts(const Store& store, const api::KeySpan& span,
                                     std::size_t most) {
  std::vector<std::string> keys;
  const auto add = [&](const EntryView& entry) {
    keys.emplace_back(entry.key);
    return keys.size() < most;
  };
  std::string from = span.from;
  do {
    from = store.ScanSome(from, *span.to, add, {.most_erased = 512});
  } while (!from.empty());
  return keys;
}

TEST(GapsTest, ManyRangesStepOverTheSameDeletedKeysOnce) {
  constexpr int kKeys = 10'000;
  TableWithErased table(16);
  Store store(&table);
  const auto key = [](int number) { return "q/" + std::to_string(kKeys + number); };
  for (int i = 0; i < kKeys; ++i) {
    store.Put(key(i), "", 0, {1, 2});
    store.Delete(key(i));
  }
  store.Put("q/last", "", 0, {1, 2});
  for (int i = 127; i >= 0; --i) {
    EXPECT_EQ(KeysIn(store, {key(i * 70), "q0"}, 1), std::vector<std::string>{"q/last"});
  }
  EXPECT_GE(table.steps(), kKeys);
  EXPECT_LE(table.steps(), 2 * kKeys);
}

TEST(GapsTest, TheyChangeNoResult) {
  std::mt19937 random(1);
  const auto any_key = [&] {
    std::string key(1 + random() % 3, '\0');
    for (char& c : key) {
      c = static_cast<char>(random() % 6);
    }
    return key;
  };
  TableWithErased table(2);
  Store store(&table);
  std::set<std::string> present;
  for (int step = 0; step < 80'000; ++step) {
    const std::string key = any_key();
    if (const auto dice = random() % 10; dice == 0) {
      store.Put(key, "v", 0, {1, 2});
      present.insert(key);
    } else if (dice < 7) {
      ASSERT_EQ(store.Delete(key).has_value(), present.erase(key) == 1);
    } else {
      const api::KeySpan span{dice == 7 ? "" : key, random() % 4 == 0 ? "" : any_key()};
      const std::size_t most = 1 + random() % 20;
      std::vector<std::string> expected;
      for (auto at = present.lower_bound(span.from);
           at != present.end() && (span.to->empty() || *at < *span.to) && expected.size() < most;
           ++at) {
        expected.push_back(*at);
      }
      ASSERT_EQ((step % 4 == 0 ? KeysIn : KeysInParts)(store, span, most), expected) << step;
    }
  }
}

}  // namespace
}  // namespace cairn::kv
