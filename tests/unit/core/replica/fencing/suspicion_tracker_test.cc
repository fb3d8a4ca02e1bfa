#include "core/replica/fencing/suspicion_tracker.h"

#include <gtest/gtest.h>

namespace cairn::replica {
namespace {

TEST(DoubtsTest, APeerIsAskedOnceInAWhileWithOneNumber) {
  SuspicionTracker doubts(1000, 100);
  EXPECT_FALSE(doubts.IsOpen(1));
  EXPECT_EQ(doubts.Raise(2, 77, 1), 77U);
  EXPECT_EQ(doubts.Raise(2, 78, 50), std::nullopt);
  EXPECT_EQ(doubts.Raise(2, 79, 101), 77U) << "the answer to the first question will do";
  EXPECT_TRUE(doubts.IsOpen(101));
  EXPECT_EQ(doubts.SuspectedBy(101), 2U);
}

TEST(DoubtsTest, OnlyTheAnswerToTheQuestionSettlesADoubt) {
  SuspicionTracker doubts(1000, 100);
  ASSERT_EQ(doubts.Raise(2, 77, 1), 77U);
  EXPECT_FALSE(doubts.Resolve(2, 78));
  EXPECT_FALSE(doubts.Resolve(3, 77));
  EXPECT_TRUE(doubts.IsOpen(2));
  EXPECT_TRUE(doubts.Resolve(2, 77));
  EXPECT_FALSE(doubts.IsOpen(2));
  EXPECT_FALSE(doubts.Resolve(2, 77));
  EXPECT_TRUE(doubts.KnowsThisRun(2));
  EXPECT_FALSE(doubts.KnowsThisRun(3));
}

TEST(DoubtsTest, WithoutAnAnswerADoubtEndsAfterAWhile) {
  SuspicionTracker doubts(1000, 100);
  ASSERT_EQ(doubts.Raise(2, 77, 1), 77U);
  ASSERT_EQ(doubts.Raise(3, 78, 500), 78U);
  EXPECT_TRUE(doubts.IsOpen(1400));
  EXPECT_FALSE(doubts.IsOpen(1500));
  EXPECT_EQ(doubts.Raise(2, 79, 2000), 79U) << "a new doubt, a new number";
}

}  // namespace
}  // namespace cairn::replica
