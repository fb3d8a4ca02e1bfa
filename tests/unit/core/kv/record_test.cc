#include "core/kv/record.h"

#include <gtest/gtest.h>

namespace cairn::kv {
namespace {

std::string RecordOf(const RecordHead& head, std::string_view value) {
  std::string record;
  EncodeRecord(head, value, &record);
  return record;
}

TEST(RecordTest, ComesBackAsItWas) {
  for (const RecordHead& head : {RecordHead{}, RecordHead{true, 1, 2, 2, 1, 0},
                                 RecordHead{false, ~0ULL, ~0ULL, 1, ~0ULL, ~0ULL}}) {
    std::string_view value;
    const std::string record = RecordOf(head, "value");
    EXPECT_EQ(DecodeRecord(record, &value), head);
    EXPECT_EQ(value, "value");
  }
}

TEST(RecordTest, MergingIsAssociative) {
  // RocksDB merges neighbours first, an overlay from the oldest on: the result must be the same.
  const std::string base = RecordOf({false, 1, 2, 2, 1, 0}, "1");
  const std::string second = RecordOf({true, 3, 4, 4, 1, 9}, "2");
  const std::string third = RecordOf({true, 5, 6, 6, 1, 0}, "3");
  const std::string all = RecordOf({false, 5, 6, 2, 3, 0}, "3");
  EXPECT_EQ(MergedRecord(MergedRecord(base, second).ToString(), third).ToString(), all);
  EXPECT_EQ(MergedRecord(base, MergedRecord(second, third).ToString()).ToString(), all);
  EXPECT_TRUE(MergedRecord(second, third).is_delta());
  EXPECT_FALSE(MergedRecord(base, second).is_delta());
}

TEST(RecordTest, ASecondMergeOfOneRecordChangesNothing) {
  const std::string base = RecordOf({false, 1, 2, 2, 1, 0}, "1");
  const std::string put = RecordOf({true, 3, 4, 4, 1, 9}, "2");
  const std::string merged = MergedRecord(base, put).ToString();
  EXPECT_EQ(MergedRecord(merged, put).ToString(), merged);
}

TEST(RecordTest, OnNothingAKeyIsNew) {
  const std::string put = RecordOf({true, 3, 4, 4, 1, 0}, "2");
  EXPECT_EQ(MergedRecord({}, put).ToString(), RecordOf({false, 3, 4, 4, 1, 0}, "2"));
}

}  // namespace
}  // namespace cairn::kv
