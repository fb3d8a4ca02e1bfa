#include "core/kv/range.h"

#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "core/chain/block_format.h"

namespace cairn::kv {
namespace {

class RangeTest : public ::testing::Test {
 protected:
  void Put(const std::string& key, const std::string& value) {
    Request request;
    request.client = 7;
    request.sequence = request.first_open = ++sequence_;
    request.key = key;
    request.value = value;
    const BlockPtr block =
        chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1, {std::move(request)});
    ASSERT_EQ(machine_.Apply(*block).front().code, Code::kOk);
  }
  std::vector<std::string> Keys(const api::RangeCall& range) {
    std::vector<std::string> keys;
    for (const api::Entry& entry : ReadRange(machine_, range).entries) {
      keys.push_back(entry.key);
    }
    return keys;
  }

  MemoryTable table_;
  StateMachine machine_{&table_, 10};
  Sequence sequence_ = 0;
};

using Strings = std::vector<std::string>;

TEST_F(RangeTest, HoldsTheKeysFromTheFirstOnAndBeforeTheEnd) {
  for (const char* key : {"a", "b", "b/1", "b/2", "c"}) {
    Put(key, std::string("of ") + key);
  }
  EXPECT_EQ(Keys({"b", "c"}), (Strings{"b", "b/1", "b/2"}));
  EXPECT_EQ(Keys({"b/", ""}), (Strings{"b/1", "b/2", "c"}));
  EXPECT_EQ(Keys({"", ""}), (Strings{"a", "b", "b/1", "b/2", "c"}));
  EXPECT_EQ(Keys({"c", "b"}), Strings{});
  EXPECT_EQ(Keys({"b", "b"}), Strings{});
  const api::RangePart part = ReadRange(machine_, {"b/2", "c"});
  EXPECT_EQ(part.entries, (std::vector<api::Entry>{{"b/2", "of b/2", 4, 5, 5, 1, 0}}));
  EXPECT_EQ(part.slot, 5U);
  EXPECT_EQ(part.next, "");
}

TEST_F(RangeTest, GivesNoMoreThanIsWanted) {
  for (const char* key : {"a", "b", "c"}) {
    Put(key, "value");
  }
  EXPECT_EQ(Keys({.from = "", .to = "", .limit = 2}), (Strings{"a", "b"}));
  EXPECT_EQ(ReadRange(machine_, {.from = "", .to = "", .limit = 2}).next, "");
  EXPECT_EQ(ReadRange(machine_, {.from = "", .to = "", .keys_only = true}).entries[1],
            (api::Entry{"b", "", 2, 3, 3, 1, 0}));
  const api::RangePart counted = ReadRange(machine_, {.from = "b", .to = "", .count_only = true});
  EXPECT_EQ(counted.count, 2U);
  EXPECT_TRUE(counted.entries.empty());
}

TEST_F(RangeTest, ALongOneIsReadInBoundedPartsWithoutGapOrRepetition) {
  const std::string large(kMaxRangeBytes / 3, 'x');
  Strings all;
  for (int i = 10; i < 20; ++i) {
    all.push_back("key" + std::to_string(i));
    Put(all.back(), large);
  }
  for (const bool keys_only : {false, true}) {
    Strings seen;
    api::RangeCall range{.from = "key", .to = "", .keys_only = keys_only};
    int parts = 0;
    do {
      const api::RangePart part = ReadRange(machine_, range);
      EXPECT_LE(part.count, 4U);
      ASSERT_GT(part.count, 0U);
      for (const api::Entry& entry : part.entries) {
        seen.push_back(entry.key);
      }
      range.from = part.next;
      ++parts;
    } while (!range.from.empty());
    EXPECT_EQ(seen, all);
    EXPECT_GE(parts, 3);
  }
}

}  // namespace
}  // namespace cairn::kv
