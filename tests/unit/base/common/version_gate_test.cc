#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "base/common/version.h"

namespace cairn {
namespace {

TEST(RequiredVersion, IsTheFirstForAllThatTheFirstProgramsRead) {
  EXPECT_EQ(RequiredVersion(Request{.value = std::string(kMaxValueBytesAtFirst, 'v')}),
            kFirstVersion);
  EXPECT_EQ(RequiredVersion(Request{.op = Op::kIdentify}), kFirstVersion);
  EXPECT_EQ(RequiredVersion(Request{.op = Op::kHidden}), kFirstVersion);
  EXPECT_EQ(RequiredVersion(Block{}), kFirstVersion);
}

TEST(RequiredVersion, IsTheSecondForLargeValuesAndNewRecords) {
  EXPECT_EQ(RequiredVersion(Request{.value = std::string(kMaxValueBytesAtFirst + 1, 'v')}),
            kSecondVersion);
  EXPECT_EQ(RequiredVersion(MakeSkipRequest(7)), kSecondVersion);
  EXPECT_EQ(RequiredVersion(MakeVersionRequest(kFirstVersion)), kSecondVersion);
  EXPECT_EQ(RequiredVersion(Request{.op = Op::kVersion, .value = "?"}), kSecondVersion);
}

TEST(RequiredVersion, OfABlockIsTheGreatestOfItsRequests) {
  Block block;
  block.requests = {Request{}, MakeVersionRequest(9), MakeSkipRequest(7)};
  EXPECT_EQ(ParseVersionRequest(block.requests[1]), 9U);
  EXPECT_EQ(RequiredVersion(block), 9U);
}

}  // namespace
}  // namespace cairn
