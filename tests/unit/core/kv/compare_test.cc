#include "core/kv/compare.h"

#include <gtest/gtest.h>

namespace cairn::kv {
namespace {

TEST(CompareTest, AnAbsentKeyHasNumbersOfZeroAndNoValue) {
  EXPECT_TRUE(CompareHoldsWithoutKey(api::RevisionIs("k", 0)));
  EXPECT_FALSE(CompareHoldsWithoutKey(api::RevisionIs("k", 7)));
  EXPECT_FALSE(CompareHoldsWithoutKey(api::ValueIs("k", "")));
  EXPECT_TRUE(CompareHolds(api::ValueIs("k", ""), api::Entry{}));
}

}  // namespace
}  // namespace cairn::kv
