#include "core/engine/waiting_watches.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>

#include "base/common/limits.h"

namespace cairn::engine {
namespace {

class WaitingWatchesTest : public ::testing::Test {
 protected:
  using CallIds = std::vector<std::uint64_t>;

  void Add(std::uint64_t id, std::string from, std::string to, Micros deadline = kSecond) {
    watches_.Add({{.call_id = id}, api::RangeCall{.from = std::move(from), .to = std::move(to)}},
                 deadline);
  }
  static CallIds Sorted(const WaitingWatches::CallList& calls) {
    CallIds ids;
    for (const InboundCall& call : calls) {
      ids.push_back(call.address.call_id);
    }
    std::ranges::sort(ids);
    return ids;
  }
  CallIds TakeKey(const std::string& key) { return Sorted(watches_.TakeOverlapping(key, key)); }

  WaitingWatches watches_;
};

TEST_F(WaitingWatchesTest, ARangeIncludesItsStartAndExcludesItsEnd) {
  Add(1, "b", "d");
  Add(2, "e", api::KeyAfter("e"));
  Add(3, "x", "");
  for (const std::string& key : std::vector<std::string>{"a", "d", api::KeyAfter("e"), "w"}) {
    EXPECT_EQ(TakeKey(key), CallIds{}) << key;
  }
  EXPECT_EQ(TakeKey("b"), CallIds{1});
  EXPECT_EQ(TakeKey("e"), CallIds{2});
  EXPECT_EQ(TakeKey("\xff\xff"), CallIds{3});
  EXPECT_TRUE(watches_.empty());
}

TEST_F(WaitingWatchesTest, ASpanIncludesItsFirstAndItsLastKey) {
  Add(1, "a", "c");
  Add(2, "c", api::KeyAfter("c"));
  Add(3, "d", "e");
  Add(4, "f", "g");
  Add(5, api::KeyAfter("f"), "");
  EXPECT_EQ(Sorted(watches_.TakeOverlapping("c", "f")), (CallIds{2, 3, 4}));
  EXPECT_EQ(Sorted(watches_.TakeAll()), (CallIds{1, 5}));
}

TEST_F(WaitingWatchesTest, AWatchIsReturnedOnceAndWithItsKeys) {
  Add(1, "a", "b", 10);
  EXPECT_TRUE(watches_.TakeDue(9).empty());
  EXPECT_TRUE(watches_.TakeCall({.port = 1, .call_id = 1}).empty());
  EXPECT_TRUE(watches_.TakeCall({.connection = 1, .call_id = 1}).empty());
  const WaitingWatches::CallList due = watches_.TakeDue(10);
  ASSERT_EQ(due.size(), 1U);
  EXPECT_EQ(std::get<api::RangeCall>(due[0].body).from, "a");
  EXPECT_EQ(std::get<api::RangeCall>(due[0].body).to, "b");
  EXPECT_TRUE(watches_.TakeCall({.call_id = 1}).empty());
  EXPECT_EQ(TakeKey("a"), CallIds{});
}

TEST_F(WaitingWatchesTest, AReusedCallIdLosesNoWatch) {
  Add(1, "a", "b");
  Add(1, "a", "b");
  EXPECT_EQ(Sorted(watches_.TakeCall({.call_id = 1})), CallIds{1});
  EXPECT_EQ(TakeKey("a"), CallIds{1});
  EXPECT_TRUE(watches_.TakeCall({.call_id = 1}).empty());
  EXPECT_TRUE(watches_.empty());
}

// A structure that is quadratic in one of these shapes would need gigabytes. The longest keys get fewer
// watches, because the sanitizers check each byte of each comparison.
TEST_F(WaitingWatchesTest, HoldsManyNestedOverlappingOrIdenticalRanges) {
  for (const std::size_t key_bytes : {std::size_t{6}, kMaxKeyBytes}) {
    const std::size_t count = key_bytes == kMaxKeyBytes ? 1'000 : 20'000;
    const auto key = [key_bytes](std::size_t number) {
      return std::string(key_bytes - 6, 'k') + std::to_string(100'000 + number);
    };
    for (const std::string_view shape : {"nested", "overlapping", "identical"}) {
      SCOPED_TRACE(shape);
      for (std::size_t i = 0; i < count; ++i) {
        const std::size_t shift = shape == "identical" ? 0 : i;
        Add(i, key(1 + shift), key(shape == "nested" ? 2 * count - i : count + 1 + shift));
      }
      EXPECT_EQ(TakeKey(key(0)), CallIds{});
      EXPECT_EQ(TakeKey(key(2 * count)), CallIds{});
      EXPECT_EQ(TakeKey(key(count)).size(), count);
      EXPECT_TRUE(watches_.empty());
    }
  }
}

TEST_F(WaitingWatchesTest, AgreesWithALinearScan) {
  struct Expected {
    std::string from;
    std::string to;
    Micros deadline = 0;
  };
  std::map<std::uint64_t, Expected> model;
  const auto take_if = [&model](const auto& matches) {
    CallIds ids;
    std::erase_if(model, [&](const auto& entry) {
      const bool is_taken = matches(entry.first, entry.second);
      if (is_taken) {
        ids.push_back(entry.first);
      }
      return is_taken;
    });
    std::ranges::sort(ids);
    return ids;
  };
  std::mt19937_64 random(1);
  const auto key = [&random](std::string prefix) {
    for (std::uint64_t left = random() % 6; left > 0; --left) {
      prefix += std::string_view("\0ab\xff", 4)[random() % 4];
    }
    return prefix;
  };
  for (std::uint64_t step = 0; step < 30'000; ++step) {
    const std::string first = key("");
    const std::uint64_t action = random() % 100;
    if (action < 75) {
      // Most ranges are narrow, so that the tree grows. Some are unbounded, empty or inverted.
      const std::string to = action < 5 ? key("") : action < 40 ? key(first) : api::KeyAfter(first);
      model[step] = {first, to, step + random() % 2'000};
      Add(step, first, to, model[step].deadline);
    } else if (action < 90) {
      const std::string last = action < 87 ? first : key(first);
      const CallIds wanted = take_if([&](std::uint64_t /*id*/, const Expected& watch) {
        return watch.from <= last && (watch.to.empty() || std::max(first, watch.from) < watch.to);
      });
      ASSERT_EQ(Sorted(watches_.TakeOverlapping(first, last)), wanted) << "step " << step;
    } else if (action < 98) {
      const std::uint64_t call = step - random() % 200;
      const CallIds wanted =
          take_if([&](std::uint64_t id, const Expected& /*watch*/) { return id == call; });
      ASSERT_EQ(Sorted(watches_.TakeCall({.call_id = call})), wanted) << "step " << step;
    } else {
      const CallIds wanted = take_if(
          [&](std::uint64_t /*id*/, const Expected& watch) { return watch.deadline <= step; });
      ASSERT_EQ(Sorted(watches_.TakeDue(step)), wanted) << "step " << step;
    }
    ASSERT_EQ(watches_.size(), model.size());
  }
  EXPECT_EQ(watches_.TakeAll().size(), model.size());
}

}  // namespace
}  // namespace cairn::engine
