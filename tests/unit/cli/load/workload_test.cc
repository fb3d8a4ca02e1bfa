#include "cli/load/workload.h"

#include <gtest/gtest.h>

#include <set>

namespace cairn::load {
namespace {

std::string KeyOf(std::uint64_t number) {
  std::string key;
  Workload(LoadOp::kPut, 1, 0, 1).SetKey({true, number}, &key);
  return key;
}

TEST(LoadWorkTest, AFillPutsEveryKeyOnce) {
  Workload work(LoadOp::kFill, 50, 10, 1);
  std::set<std::uint64_t> numbers;
  for (int i = 0; i < 50; ++i) {
    const auto operation = work.Next();
    EXPECT_TRUE(operation.is_write);
    EXPECT_TRUE(numbers.insert(operation.key_index).second) << operation.key_index;
  }
  EXPECT_EQ(numbers.size(), 50U);
  EXPECT_EQ(*numbers.rbegin(), 49U);
}

TEST(LoadWorkTest, AllOtherWorkDrawsFromTheWholeKeySpaceAndNeverEnds) {
  for (const LoadOp op : {LoadOp::kPut, LoadOp::kGet, LoadOp::kMix}) {
    Workload work(op, 10, 10, 1);
    std::set<std::uint64_t> numbers;
    int writes = 0;
    for (int i = 0; i < 1000; ++i) {
      const auto operation = work.Next();
      numbers.insert(operation.key_index);
      writes += operation.is_write ? 1 : 0;
    }
    EXPECT_EQ(numbers.size(), 10U);
    EXPECT_EQ(*numbers.rbegin(), 9U);
    if (op == LoadOp::kMix) {
      EXPECT_NEAR(writes, 500, 100);
    } else {
      EXPECT_EQ(writes, op == LoadOp::kPut ? 1000 : 0);
    }
  }
}

TEST(LoadWorkTest, KeysAreOfSixteenBytes) {
  EXPECT_EQ(KeyOf(42), "bench-0000000042");
  EXPECT_EQ(KeyOf(9'999'999'999), "bench-9999999999");
}

TEST(LoadWorkTest, AValueBelongsToItsKeyAloneAndIsEachTimeAnotherOne) {
  Workload work(LoadOp::kPut, 10, 100, 1);
  std::string first;
  std::string second;
  work.SetValue(KeyOf(1), &first);
  work.SetValue(KeyOf(1), &second);
  EXPECT_EQ(first.size(), 100U);
  EXPECT_NE(first, second);
  for (const std::string& value : {first, second}) {
    EXPECT_TRUE(Workload::ValueMatchesKey(KeyOf(1), value));
    EXPECT_FALSE(Workload::ValueMatchesKey(KeyOf(2), value));
  }
}

TEST(LoadWorkTest, AValueShorterThanItsKeyIsTheBeginningOfIt) {
  Workload work(LoadOp::kPut, 10, 5, 1);
  std::string value;
  work.SetValue(KeyOf(1), &value);
  EXPECT_EQ(value, "bench");
  EXPECT_TRUE(Workload::ValueMatchesKey(KeyOf(1), value));
  EXPECT_FALSE(Workload::ValueMatchesKey(KeyOf(1), "other"));
}

// LZ4 shrinks a block of values only if a sequence of bytes occurs twice in it.
TEST(LoadWorkTest, NoSequenceOfEightBytesOccursTwiceInTheValues) {
  for (const std::size_t size : {100U, 10'001U}) {
    Workload work(LoadOp::kPut, 10, size, 1);
    std::set<std::string> seen;
    for (std::string value; seen.size() < 30'000;) {
      work.SetValue("", &value);
      ASSERT_EQ(value.size(), size);
      for (std::size_t offset = 0; offset + 8 <= size; ++offset) {
        ASSERT_TRUE(seen.insert(value.substr(offset, 8)).second);
      }
    }
  }
}

}  // namespace
}  // namespace cairn::load
