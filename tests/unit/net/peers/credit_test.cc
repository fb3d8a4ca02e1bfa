#include "net/peers/credit.h"

#include <gtest/gtest.h>

namespace cairn::net {
namespace {

constexpr std::size_t kLargeFrame = std::size_t{1} << 20;

TEST(CreditTest, BytesAreUnreadUntilTheirEchoComes) {
  Credit credit;
  credit.Sent(kLargeFrame);
  const std::uint64_t first = credit.Ask(0).value();
  credit.Sent(kLargeFrame);
  const std::uint64_t second = credit.Ask(0).value();
  EXPECT_EQ(credit.unread(), 2 * (kLargeFrame + Credit::kFrameCost));
  credit.Hear(first, 0);
  EXPECT_EQ(credit.unread(), kLargeFrame + Credit::kFrameCost);
  credit.Hear(second, 0);
  EXPECT_EQ(credit.unread(), 0U);
  EXPECT_FALSE(credit.awaits_echo());
}

TEST(CreditTest, ATrackedFrameGetsItsOwnEchoWhateverFollowsIt) {
  Credit credit;
  credit.Sent(100, /*is_tracked=*/true);
  const std::uint64_t offset = credit.Ask(0).value_or(0);
  credit.Sent(kLargeFrame);
  EXPECT_TRUE(credit.has_tracked_unread());
  credit.Hear(offset, 0);
  EXPECT_FALSE(credit.has_tracked_unread());
}

TEST(CreditTest, AFalseEchoGivesNoMoreThanWasAskedFor) {
  Credit credit;
  credit.Sent(kLargeFrame);
  ASSERT_TRUE(credit.Ask(0));
  credit.Sent(1);
  credit.Hear(UINT64_MAX, 0);
  EXPECT_EQ(credit.unread(), 1 + Credit::kFrameCost);
}

TEST(CreditTest, SmallFramesAskOnceASecondAndOneAtATime) {
  Credit credit;
  EXPECT_FALSE(credit.Ask(kSecond)) << "nothing was sent";
  credit.Sent(100);
  EXPECT_FALSE(credit.Ask(kSecond / 2));
  EXPECT_TRUE(credit.Ask(kSecond));
  credit.Sent(100);
  EXPECT_FALSE(credit.Ask(3 * kSecond));
}

TEST(CreditTest, AConnectionWithoutEchoOrSignOfLifeIsLost) {
  Credit credit;
  EXPECT_FALSE(credit.IsLost(100 * kSecond));
  credit.Sent(100);
  ASSERT_TRUE(credit.Ask(100 * kSecond));
  credit.Hear(0, 103 * kSecond);
  EXPECT_FALSE(credit.IsLost(106 * kSecond));
  EXPECT_GT(credit.unread(), 0U);
  EXPECT_TRUE(credit.IsLost(108 * kSecond));
}

TEST(CreditTest, ALargeFrameMayTakeLongOnANarrowLink) {
  Credit credit;
  credit.Sent(kLargeFrame);
  ASSERT_TRUE(credit.Ask(0));
  EXPECT_FALSE(credit.IsLost(60 * kSecond));
  EXPECT_TRUE(credit.IsLost(3600 * kSecond));
}

}  // namespace
}  // namespace cairn::net
