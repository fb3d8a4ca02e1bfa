#include "api/trace.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

constexpr Ballot kOld{3, 1, 11};
constexpr Ballot kNew{4, 2, 12};

TEST(TraceTest, EveryVerbHasItsRow) {
  for (int verb = 0; verb <= static_cast<int>(TraceEventType::kLast); ++verb) {
    const TraceTypeInfo& row = GetTraceTypeInfo(static_cast<TraceEventType>(verb));
    EXPECT_FALSE(row.name.empty());
    EXPECT_EQ(NameOfTraceKind(row.kind) == "all", row.kind == kTraceReplay) << row.name;
  }
}

TEST(TraceTest, AMessageIsOneShortSentence) {
  EXPECT_EQ(Describe({.type = TraceEventType::kPrepare, .to = 3, .ballot = kNew}),
            "Prepare 4.2 -> 3");
  EXPECT_EQ(Describe({.type = TraceEventType::kPromise,
                      .from = 3,
                      .ballot = kNew,
                      .accepted = kOld,
                      .slot = 41}),
            "Promise 4.2 <- 3, accepted 3.1, tip 41");
  EXPECT_EQ(
      Describe({.type = TraceEventType::kAccept, .to = 1, .ballot = kNew, .slot = 42, .count = 3}),
      "Accept 4.2 -> 1, slot 42 (3 requests)");
  EXPECT_EQ(
      Describe({.type = TraceEventType::kAccept, .to = 1, .ballot = kNew, .slot = 43, .count = 1}),
      "Accept 4.2 -> 1, slot 43 (1 request)");
  EXPECT_EQ(Describe({.type = TraceEventType::kFetch, .to = 1, .first = 5, .slot = 260}),
            "Fetch -> 1, slots 5 to 260");
  EXPECT_EQ(Describe({.type = TraceEventType::kProbe, .to = 1, .ballot = kNew, .link_cut = true}),
            "Probe 4.2 -> 1, lost: the link is cut");
}

TEST(TraceTest, ARefusalIsToldWithTheMessageThatIsRefusedAndTheRule) {
  EXPECT_EQ(Describe({.type = TraceEventType::kPrepare,
                      .from = 1,
                      .ballot = kOld,
                      .refusal = Refusal::kPromisedHigher}),
            "Prepare 3.1 <- 1, refused by R1: a higher ballot is promised");
  // The answer names the ballot that was promised, not the one that is refused.
  EXPECT_EQ(Describe({.type = TraceEventType::kRefuse, .to = 1, .ballot = kNew}),
            "Refuse -> 1, promised 4.2");
}

TEST(TraceTest, ADecisionNamesWhoHasAcceptedItOrWhoSaysSo) {
  EXPECT_EQ(Describe({.type = TraceEventType::kDecided,
                      .ballot = kNew,
                      .first = 42,
                      .slot = 42,
                      .accepted_by = 0x16}),
            "slot 42 is decided (accepted by nodes 1, 2 and 4)");
  EXPECT_EQ(Describe({.type = TraceEventType::kDecided, .from = 2, .first = 5, .slot = 260}),
            "slots 5 to 260 are decided (from node 2)");
}

TEST(TraceTest, ASyncSaysHowLongItTookAndWhatIsDurable) {
  EXPECT_EQ(Describe({.type = TraceEventType::kSynced, .ballot = kNew, .slot = 42, .count = 340}),
            "synced in 0.3 ms, promised 4.2, tip 42");
}

TEST(TraceTest, WhatWasLeftOutIsCountedByItsKind) {
  EXPECT_EQ(Describe({.type = TraceEventType::kMoreBlocks, .count = 812}),
            "and 812 more of blocks");
}

TEST(TraceTest, KindsAreWordsOrAListWithCommas) {
  EXPECT_EQ(ParseTraceKinds({}).value(), kTraceAll);
  EXPECT_EQ(ParseTraceKinds({"all"}).value() & kTraceHeartbeats, 0U);
  EXPECT_EQ(ParseTraceKinds({"peers,disk", "heartbeats"}).value(),
            kTracePeers | kTraceDisk | kTraceHeartbeats);
  for (const char* wrong : {"", "peers,", "disc"}) {
    EXPECT_EQ(ParseTraceKinds({wrong}).status().code(), Code::kUsage) << wrong;
  }
}

}  // namespace
}  // namespace cairn::api
