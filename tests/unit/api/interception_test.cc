#include "api/interception.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

TEST(InterceptionTest, AnIdentityHidesLeaseIdsAndUuidsButKeepsShortNumbers) {
  EXPECT_EQ(IdentityOf("put \"lock/694d8f2a11c03b07\""), "put \"lock/*\"");
  EXPECT_EQ(IdentityOf("del \"s/0b1e7c52-93aa-4d0e-8f10-5c2e9d7b6a41/x\""), "del \"s/*/x\"");
  EXPECT_EQ(IdentityOf("put \"jobs/1234567\""), "put \"jobs/1234567\"");
}

TEST(InterceptionTest, RecordsSurviveTheEncodingAndTruncatedOnesAreRejected) {
  const std::string bytes = EncodeFields(InterceptedCalls{
      .records = {{.id = 7, .kind = CallKind::kRead, .outcome = "no key"}}, .has_watch = true});
  InterceptedCalls calls;
  ASSERT_TRUE(DecodeFields(bytes, &calls));
  EXPECT_EQ(calls.records.at(0).outcome, "no key");
  EXPECT_EQ(EncodeFields(calls), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    InterceptedCalls truncated;
    EXPECT_FALSE(DecodeFields(bytes.substr(0, size), &truncated)) << size;
  }
}

TEST(InterceptionTest, AFalseCountAllocatesNoRecordsBeyondTheInput) {
  InterceptedCalls calls;
  EXPECT_FALSE(DecodeFields(Writer().U64(~std::uint64_t{0}).Take(), &calls));
  EXPECT_LE(calls.records.size(), 1U);
}

}  // namespace
}  // namespace cairn::api
