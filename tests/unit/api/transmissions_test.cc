#include "api/transmissions.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

Answer With(Code code, Slot slot = 0) { return {code, "", slot, "", 0}; }

/// Those of a request that was sent twice.
Transmissions SentTwice(bool write) {
  Transmissions sent(write);
  sent.Sent();
  sent.Sent();
  return sent;
}

TEST(TransmissionsTest, ARefusalSettlesNothing) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.Settles(With(Code::kUnavailable)));
  EXPECT_TRUE(sent.Doubtful()) << "one is unanswered";
  EXPECT_FALSE(sent.SurelyRefused());
  EXPECT_FALSE(sent.Settles(With(Code::kUnavailable)));
  EXPECT_FALSE(sent.Doubtful());
  EXPECT_TRUE(sent.SurelyRefused());
  EXPECT_EQ(sent.Unsettled(), Code::kUnavailable);
}

TEST(TransmissionsTest, WhatANodeLostTrackOfStaysInDoubt) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.Settles(With(Code::kUnknownOutcome)));
  EXPECT_FALSE(sent.Settles(With(Code::kUnavailable)));
  EXPECT_TRUE(sent.Doubtful());
  EXPECT_FALSE(sent.SurelyRefused());
  EXPECT_EQ(sent.Unsettled(), Code::kUnknownOutcome);
}

TEST(TransmissionsTest, AnUnknownOutcomeThatTheLogDecidedSettlesAWriteAndNoRead) {
  EXPECT_TRUE(SentTwice(true).Settles(With(Code::kUnknownOutcome, 7)));
  EXPECT_FALSE(SentTwice(false).Settles(With(Code::kUnknownOutcome, 7)));
}

TEST(TransmissionsTest, AFullDiskSettlesAWriteOnlyIfNoOtherTransmissionMayBeApplied) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.Settles(With(Code::kFull)));
  EXPECT_TRUE(sent.Settles(With(Code::kFull))) << "both are answered";
  EXPECT_TRUE(SentTwice(false).Settles(With(Code::kFull)));
}

// A block refused the write because there was no room for its session; a later block may contain
// it, too.
TEST(TransmissionsTest, ABlockThatRefusedAWriteSettlesItOnlyIfNoOtherTransmissionMayBeApplied) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.Settles(With(Code::kFull, 7)));
  EXPECT_EQ(sent.Unsettled(), Code::kUnknownOutcome);
  EXPECT_TRUE(sent.Settles(With(Code::kFull, 7))) << "both are answered";
}

TEST(TransmissionsTest, ADefiniteErrorSettlesAWriteOnlyIfNoOtherTransmissionMayBeApplied) {
  for (const Code code : {Code::kUsage, Code::kDenied, Code::kOther, Code::kIntegrity}) {
    Transmissions sent = SentTwice(true);
    EXPECT_FALSE(sent.Settles(With(code)));
    EXPECT_EQ(sent.Unsettled(), Code::kUnknownOutcome);
    EXPECT_TRUE(sent.Settles(With(code))) << "both are answered";
    EXPECT_TRUE(SentTwice(true).Settles(With(code, 7))) << "the log has decided it";
    EXPECT_TRUE(SentTwice(false).Settles(With(code)));
  }
}

}  // namespace
}  // namespace cairn::api
