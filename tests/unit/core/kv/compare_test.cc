#include "core/kv/compare.h"

#include <gtest/gtest.h>

namespace cairn::kv {
namespace {

TEST(CompareTest, AnAbsentKeyHasNumbersOfZeroAndNoValue) {
  EXPECT_TRUE(HoldsWithoutKey(api::RevisionIs("k", 0)));
  EXPECT_FALSE(HoldsWithoutKey(api::RevisionIs("k", 7)));
  EXPECT_FALSE(HoldsWithoutKey(api::ValueIs("k", "")));
  EXPECT_TRUE(Holds(api::ValueIs("k", ""), api::Entry{}));
}

}  // namespace
}  // namespace cairn::kv
