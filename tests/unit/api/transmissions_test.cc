#include "api/transmissions.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

Answer With(Code code, Slot slot = 0) { return {code, "", slot, "", 0}; }

/// Those of a request that was sent twice.
Transmissions SentTwice(bool write) {
  Transmissions sent(write);
  sent.RecordSent();
  sent.RecordSent();
  return sent;
}

TEST(TransmissionsTest, ARefusalSettlesNothing) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.RecordAnswer(With(Code::kUnavailable)));
  EXPECT_TRUE(sent.IsInDoubt()) << "one is unanswered";
  EXPECT_FALSE(sent.IsCertainlyRefused());
  EXPECT_FALSE(sent.RecordAnswer(With(Code::kUnavailable)));
  EXPECT_FALSE(sent.IsInDoubt());
  EXPECT_TRUE(sent.IsCertainlyRefused());
  EXPECT_EQ(sent.TimeoutCode(), Code::kUnavailable);
}

TEST(TransmissionsTest, WhatANodeLostTrackOfStaysInDoubt) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.RecordAnswer(With(Code::kUnknownOutcome)));
  EXPECT_FALSE(sent.RecordAnswer(With(Code::kUnavailable)));
  EXPECT_TRUE(sent.IsInDoubt());
  EXPECT_FALSE(sent.IsCertainlyRefused());
  EXPECT_EQ(sent.TimeoutCode(), Code::kUnknownOutcome);
}

TEST(TransmissionsTest, AnUnknownOutcomeThatTheLogDecidedSettlesAWriteAndNoRead) {
  EXPECT_TRUE(SentTwice(true).RecordAnswer(With(Code::kUnknownOutcome, 7)));
  EXPECT_FALSE(SentTwice(false).RecordAnswer(With(Code::kUnknownOutcome, 7)));
}

TEST(TransmissionsTest, AFullDiskSettlesAWriteOnlyIfNoOtherTransmissionMayBeApplied) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.RecordAnswer(With(Code::kFull)));
  EXPECT_TRUE(sent.RecordAnswer(With(Code::kFull))) << "both are answered";
  EXPECT_TRUE(SentTwice(false).RecordAnswer(With(Code::kFull)));
}

// A block refused the write because there was no room for its session; a later block may contain
// it, too.
TEST(TransmissionsTest, ABlockThatRefusedAWriteSettlesItOnlyIfNoOtherTransmissionMayBeApplied) {
  Transmissions sent = SentTwice(true);
  EXPECT_FALSE(sent.RecordAnswer(With(Code::kFull, 7)));
  EXPECT_EQ(sent.TimeoutCode(), Code::kUnknownOutcome);
  EXPECT_TRUE(sent.RecordAnswer(With(Code::kFull, 7))) << "both are answered";
}

TEST(TransmissionsTest, ADefiniteErrorSettlesAWriteOnlyIfNoOtherTransmissionMayBeApplied) {
  for (const Code code : {Code::kUsage, Code::kDenied, Code::kOther, Code::kIntegrity}) {
    Transmissions sent = SentTwice(true);
    EXPECT_FALSE(sent.RecordAnswer(With(code)));
    EXPECT_EQ(sent.TimeoutCode(), Code::kUnknownOutcome);
    EXPECT_TRUE(sent.RecordAnswer(With(code))) << "both are answered";
    EXPECT_TRUE(SentTwice(true).RecordAnswer(With(code, 7))) << "the log has decided it";
    EXPECT_TRUE(SentTwice(false).RecordAnswer(With(code)));
  }
}

}  // namespace
}  // namespace cairn::api
