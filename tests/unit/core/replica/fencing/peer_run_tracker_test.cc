#include "core/replica/fencing/peer_run_tracker.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

using Hearing = PeerRunTracker::Verdict;

constexpr Incarnation kSelf = 7;
constexpr Micros kSilence = 240'000;

/// One peer's memory of node 1; time passes between the messages.
class PeerMemoryTest : public testing::Test {
 protected:
  /// The life sends `times` messages. Returns how the last one was taken.
  Hearing Hear(const Stamp& stamp, int times = 2, Incarnation incarnation = kSelf) {
    Hearing hearing{};
    for (; times > 0; --times) {
      hearing = peer_.OnMessage(1, incarnation, stamp, now_ += 10'000);
    }
    return hearing;
  }
  void FallSilent() { now_ += kSilence + 1; }
  /// Whether the peer's memory speaks against the life, which began with `began` commits.
  [[nodiscard]] bool IsAccused(std::uint64_t life, std::uint64_t began) const {
    return IndicatesStaleDisk(peer_.SeenStampOf(1), kSelf, {life, began, began});
  }

  Micros now_ = 1'000'000;
  PeerRunTracker peer_{kSilence};
};

TEST_F(PeerMemoryTest, ARestoredBackupIsASuspectAndIsToldWhatItHasForgotten) {
  EXPECT_EQ(Hear({.run_id = 10, .commits = 100, .commits_at_start = 50}), Hearing::kAccepted);
  FallSilent();
  EXPECT_TRUE(IsAccused(11, 60)) << "before its first word";
  EXPECT_EQ(Hear({11, 60, 60}), Hearing::kSuspect);
  EXPECT_TRUE(IsAccused(11, 60));
  EXPECT_EQ(peer_.SeenStampOf(1), (SeenStamp{kSelf, 11, 10, 100}));
  EXPECT_EQ(peer_.SeenStampForRun(1, kSelf, {11, 60, 60}), (SeenStamp{kSelf, 11, 10, 100}));
}

// Commits of the restored life do not hide what it lost.
TEST_F(PeerMemoryTest, LaterCommitsDoNotHideWhatIsGone) {
  Hear({10, 100, 50});
  FallSilent();
  EXPECT_EQ(Hear({11, 500, 60}), Hearing::kSuspect);
  EXPECT_TRUE(IsAccused(11, 60));
}

TEST_F(PeerMemoryTest, APlainRestartIsHeededWhenTheLifeBeforeItHasFallenSilent) {
  Hear({10, 100, 50});
  EXPECT_EQ(Hear({11, 100, 100}, 1), Hearing::kDuplicate);
  FallSilent();
  EXPECT_EQ(Hear({11, 130, 100}), Hearing::kAccepted);
  EXPECT_EQ(Hear({10, 90, 50}, 1), Hearing::kDuplicate) << "late";
  EXPECT_FALSE(IsAccused(11, 100));
  EXPECT_EQ(peer_.SeenStampForRun(1, kSelf, {11, 130, 100}), SeenStamp{});
}

// The life that was heard all along is the one that the rest of the cluster relies on.
TEST_F(PeerMemoryTest, ACopyBesideItsOriginalIsTheSuspectAndNeverTheOriginal) {
  Hear({10, 100, 50});
  EXPECT_EQ(Hear({11, 70, 70}, 5), Hearing::kSuspect);
  EXPECT_EQ(Hear({10, 101, 50}), Hearing::kAccepted);
  EXPECT_FALSE(IsAccused(10, 50)) << "the word at the original's address names the copy";
  EXPECT_EQ(peer_.ActiveRunId(1, kSelf, now_), 10U);
  FallSilent();
  EXPECT_EQ(Hear({11, 5000, 70}), Hearing::kSuspect) << "what it did meanwhile counts for nothing";
  EXPECT_EQ(Hear({10, 102, 50}), Hearing::kAccepted);
}

// The copy knew as much when it first spoke; what the original has done since is what the copy
// lacks.
TEST_F(PeerMemoryTest, ACopyThatFellBehindBesideItsOriginalIsASuspectOnceTheOriginalIsGone) {
  Hear({10, 100, 50});
  EXPECT_EQ(Hear({11, 100, 100}), Hearing::kDuplicate);
  Hear({10, 120, 50});
  FallSilent();
  EXPECT_EQ(Hear({11, 130, 100}), Hearing::kSuspect);
  EXPECT_EQ(Hear({10, 121, 50}), Hearing::kAccepted);
}

// Nothing was committed since the copy was made, so only the order of appearance tells them apart.
TEST_F(PeerMemoryTest, ACopyThatKnowsAsMuchHasNoVoiceWhileTheOriginalIsHeard) {
  Hear({10, 100, 50});
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(Hear({11, 100, 100}, 1), Hearing::kDuplicate);
    EXPECT_EQ(Hear({10, 100, 50}, 1), Hearing::kAccepted);
  }
}

TEST_F(PeerMemoryTest, OneFalseWordIsNoMemory) {
  Hear({10, 100, 50});
  Hear({10, std::uint64_t{1} << 40, 50}, 1);  // a leap that is not repeated
  Hear({10, 101, 50}, 1);
  Hear({12, 1 << 20, 1 << 20}, 1);  // a life that is not heard again
  FallSilent();
  EXPECT_EQ(Hear({11, 101, 101}), Hearing::kAccepted);
  EXPECT_FALSE(IsAccused(11, 101));
}

// Found by seed 2510010217 of the simulator: two false messages in a row, each with a leap.
TEST_F(PeerMemoryTest, TwoFalseWordsAreNoMemory) {
  constexpr std::uint64_t kAbsurd = std::uint64_t{1} << 40;
  for (const std::uint64_t second : {kAbsurd, kAbsurd + 1, kAbsurd << 10}) {
    peer_ = PeerRunTracker(kSilence);
    Hear({10, 100, 50});
    Hear({10, kAbsurd, 50}, 1);
    Hear({10, second, 50}, 1);
    Hear({10, 101, 50}, 1);
    FallSilent();
    EXPECT_EQ(Hear({11, 101, 101}), Hearing::kAccepted) << second;
    EXPECT_FALSE(IsAccused(11, 101)) << second;
  }
}

TEST_F(PeerMemoryTest, ANumberThatTheLifeNeverReachesIsForgotten) {
  Hear({10, 100, 50});
  Hear({10, 1'100, 50}, 1);  // plausible, and false
  Hear({10, 101, 50}, 1'100);
  FallSilent();
  EXPECT_EQ(Hear({11, 101, 101}), Hearing::kAccepted);
  EXPECT_FALSE(IsAccused(11, 101));
}

// A node that relied on the last vote of a life must remember it, whatever comes late.
TEST_F(PeerMemoryTest, TheLastWordOfALifeCounts) {
  Hear({10, 100, 50});
  Hear({10, 120, 50}, 1);
  Hear({10, 119, 50}, 500);
  now_ += 60'000'000;
  Hear({10, 119, 50}, 1);
  EXPECT_EQ(Hear({11, 119, 119}), Hearing::kSuspect);
  EXPECT_TRUE(IsAccused(11, 119));
}

TEST_F(PeerMemoryTest, LeapsThatDoNotAgreeAreNoMemory) {
  Hear({10, 100, 50});
  for (int i = 0; i < 20; ++i) {
    Hear({10, std::uint64_t{1} << (40 + i % 2), 50}, 1);
  }
  FallSilent();
  EXPECT_EQ(Hear({11, 101, 101}), Hearing::kAccepted);
}

// Many messages arrive in one frame, and share one header.
TEST_F(PeerMemoryTest, WhatIsSaidTwiceAtOnceIsSaidOnce) {
  for (int i = 0; i < 9; ++i) {
    peer_.OnMessage(1, kSelf, {10, 1 << 30, 0}, now_);
  }
  EXPECT_EQ(peer_.SeenStampOf(1), SeenStamp{});
}

TEST_F(PeerMemoryTest, ALeapThatIsSaidAgainAndAgainIsRemembered) {
  for (std::uint64_t commits = 1 << 30; commits < (1 << 30) + 3; ++commits) {
    Hear({10, commits, 50}, 1);
  }
  FallSilent();
  EXPECT_EQ(Hear({11, 60, 60}), Hearing::kSuspect);
  EXPECT_TRUE(IsAccused(11, 60));
}

TEST_F(PeerMemoryTest, AnotherIncarnationIsAnotherMemory) {
  Hear({10, 100, 50});
  EXPECT_EQ(Hear({11, 1, 1}, 2, kSelf + 1), Hearing::kAccepted);
  EXPECT_EQ(peer_.SeenStampOf(1).incarnation, kSelf + 1);
  EXPECT_FALSE(IsAccused(13, 0)) << "what it remembers is of somebody else";
  FallSilent();
  EXPECT_EQ(Hear({12, 50, 50}), Hearing::kSuspect) << "the old directory is back";
  EXPECT_TRUE(IsAccused(12, 50));
}

TEST_F(PeerMemoryTest, OfAStrangerNothingIsRemembered) {
  EXPECT_EQ(peer_.SeenStampOf(3), SeenStamp{});
  EXPECT_EQ(peer_.SeenStampForRun(3, kSelf, {1, 1, 1}), SeenStamp{});
  EXPECT_FALSE(IndicatesStaleDisk({}, kSelf, {11, 0, 0}));
}

TEST_F(PeerMemoryTest, AWordThatNamesAnotherLifeSpeaksAgainstNobodyElse) {
  EXPECT_TRUE(IndicatesStaleDisk({kSelf, 11, 10, 100}, kSelf, {11, 60, 60}));
  EXPECT_FALSE(IndicatesStaleDisk({kSelf, 11, 10, 100}, kSelf, {13, 60, 60}));
  EXPECT_FALSE(IndicatesStaleDisk({kSelf, 11, 10, 100}, kSelf + 1, {11, 60, 60}));
  EXPECT_FALSE(IndicatesStaleDisk({kSelf, 0, 11, 100}, kSelf, {11, 60, 60})) << "its own commits";
  EXPECT_FALSE(IndicatesStaleDisk({kSelf, 0, 10, 60}, kSelf, {11, 60, 60}));
}

}  // namespace
}  // namespace cairn::replica
