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
  EXPECT_EQ(MergedRecord(MergedRecord(base, second).Text(), third).Text(), all);
  EXPECT_EQ(MergedRecord(base, MergedRecord(second, third).Text()).Text(), all);
  EXPECT_TRUE(MergedRecord(second, third).continues());
  EXPECT_FALSE(MergedRecord(base, second).continues());
}

TEST(RecordTest, ASecondMergeOfOneRecordChangesNothing) {
  const std::string base = RecordOf({false, 1, 2, 2, 1, 0}, "1");
  const std::string put = RecordOf({true, 3, 4, 4, 1, 9}, "2");
  const std::string merged = MergedRecord(base, put).Text();
  EXPECT_EQ(MergedRecord(merged, put).Text(), merged);
}

TEST(RecordTest, OnNothingAKeyIsNew) {
  const std::string put = RecordOf({true, 3, 4, 4, 1, 0}, "2");
  EXPECT_EQ(MergedRecord({}, put).Text(), RecordOf({false, 3, 4, 4, 1, 0}, "2"));
}

}  // namespace
}  // namespace cairn::kv
