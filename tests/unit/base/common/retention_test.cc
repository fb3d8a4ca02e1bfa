#include "base/common/retention.h"

#include <gtest/gtest.h>

#include <string>

#include "base/common/version.h"

namespace cairn {
namespace {

using PolicyKind = RetentionPolicy::Kind;

Request RawRetain(std::uint64_t seconds, std::uint8_t flags) {
  return {.op = Op::kRetain, .value = Writer().U8(1).U64(seconds).U8(flags).Take()};
}

bool IsWellFormedRetention(const Request& request) {
  return ParseRetainRequest(request) || ParseCheckpointRequest(request) ||
         ParsePruneRequest(request);
}

TEST(RetentionRecordTest, TheBytesAreThoseOfTheFormat) {
  EXPECT_EQ(MakeRetainRequest({}), RawRetain(0, 0));
  EXPECT_EQ(MakeRetainRequest({PolicyKind::kCompacted}), RawRetain(0, 1));
  EXPECT_EQ(MakeRetainRequest({PolicyKind::kPeriod, 90, true}), RawRetain(90, 2));
  EXPECT_EQ(MakeCheckpointRequest({.forced = true}).value, "\x01\x01");
  EXPECT_EQ(MakePruneRequest({7, {{9}}, 5, true}).value,
            Writer().U8(1).U64(7).Digest({{9}}).U64(5).U8(1).Take());
}

TEST(RetentionRecordTest, EachRecordComesBack) {
  for (const RetentionPolicy& policy : {RetentionPolicy{},
                                        {PolicyKind::kCompacted, 0, true},
                                        {PolicyKind::kPeriod, kMaxRetainSeconds}}) {
    EXPECT_EQ(ParseRetainRequest(MakeRetainRequest(policy)), policy);
  }
  EXPECT_EQ(ParseCheckpointRequest(MakeCheckpointRequest()), CheckpointRecord{});
  const PruneRecord record{7, {{9}}, 5, true};
  EXPECT_EQ(ParsePruneRequest(MakePruneRequest(record)), record);
}

TEST(RetentionRecordTest, MalformedOnesAreRefusedButStillNeedVersionThree) {
  for (const Request& whole :
       {MakeRetainRequest({}), MakeCheckpointRequest(), MakePruneRequest({.slot = 7})}) {
    ASSERT_TRUE(IsWellFormedRetention(whole));
    const std::string cut = whole.value.substr(0, whole.value.size() - 1);
    for (const std::string& value :
         {std::string(), cut, cut + '\x04', whole.value + '\0', '\x02' + whole.value.substr(1)}) {
      const Request broken{.op = whole.op, .value = value};
      EXPECT_FALSE(IsWellFormedRetention(broken));
      EXPECT_EQ(RequiredVersion(broken), kThirdVersion);
    }
    EXPECT_FALSE(IsWellFormedRetention({.client = 1, .op = whole.op, .value = whole.value}));
  }
  EXPECT_FALSE(ParseRetainRequest(RawRetain(5, 1))) << "both a period and compacted";
  EXPECT_FALSE(ParseRetainRequest(RawRetain(kMaxRetainSeconds + 1, 0)));
  EXPECT_FALSE(ParsePruneRequest(MakePruneRequest({})));
}

TEST(RetentionRecordTest, APolicyHasTheNameThatAPersonTypes) {
  EXPECT_EQ(FormatRetentionPolicy({}), "all");
  EXPECT_EQ(FormatRetentionPolicy({PolicyKind::kCompacted}), "compacted");
  EXPECT_EQ(FormatRetentionPolicy({PolicyKind::kPeriod, 90}), "90s");
  EXPECT_EQ(FormatRetentionPolicy({PolicyKind::kPeriod, 129'600}), "36h");
  EXPECT_EQ(FormatRetentionPolicy({PolicyKind::kPeriod, kMaxRetainSeconds}), "36500d");
  EXPECT_EQ(CheckPolicy({PolicyKind::kPeriod, 0}).code(), Code::kUsage);
  EXPECT_EQ(CheckPolicy({PolicyKind::kAll, 1}).code(), Code::kUsage);
}

}  // namespace
}  // namespace cairn
