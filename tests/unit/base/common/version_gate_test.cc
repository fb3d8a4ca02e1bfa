#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "base/common/version.h"

namespace cairn {
namespace {

TEST(VersionNeeded, IsTheFirstForAllThatTheFirstProgramsRead) {
  EXPECT_EQ(VersionNeeded(Request{.value = std::string(kMaxValueBytesAtFirst, 'v')}),
            kFirstVersion);
  EXPECT_EQ(VersionNeeded(Request{.op = Op::kIdentify}), kFirstVersion);
  EXPECT_EQ(VersionNeeded(Request{.op = Op::kHidden}), kFirstVersion);
  EXPECT_EQ(VersionNeeded(Block{}), kFirstVersion);
}

TEST(VersionNeeded, IsTheSecondForLargeValuesAndNewRecords) {
  EXPECT_EQ(VersionNeeded(Request{.value = std::string(kMaxValueBytesAtFirst + 1, 'v')}),
            kSecondVersion);
  EXPECT_EQ(VersionNeeded(SkipRequest(7)), kSecondVersion);
  EXPECT_EQ(VersionNeeded(VersionRequest(kFirstVersion)), kSecondVersion);
  EXPECT_EQ(VersionNeeded(Request{.op = Op::kVersion, .value = "?"}), kSecondVersion);
}

TEST(VersionNeeded, OfABlockIsTheGreatestOfItsRequests) {
  Block block;
  block.requests = {Request{}, VersionRequest(9), SkipRequest(7)};
  EXPECT_EQ(VersionOf(block.requests[1]), 9U);
  EXPECT_EQ(VersionNeeded(block), 9U);
}

}  // namespace
}  // namespace cairn
