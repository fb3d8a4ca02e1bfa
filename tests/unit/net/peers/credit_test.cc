#include "net/peers/credit.h"

#include <gtest/gtest.h>

namespace cairn::net {
namespace {

constexpr std::size_t kLargeFrame = std::size_t{1} << 20;

TEST(CreditTest, BytesAreUnreadUntilTheirEchoComes) {
  Credit credit;
  credit.OnSent(kLargeFrame);
  const std::uint64_t first = credit.NextEchoRequest(0).value();
  credit.OnSent(kLargeFrame);
  const std::uint64_t second = credit.NextEchoRequest(0).value();
  EXPECT_EQ(credit.unconfirmed(), 2 * (kLargeFrame + Credit::kFrameCost));
  credit.OnEcho(first, 0);
  EXPECT_EQ(credit.unconfirmed(), kLargeFrame + Credit::kFrameCost);
  credit.OnEcho(second, 0);
  EXPECT_EQ(credit.unconfirmed(), 0U);
  EXPECT_FALSE(credit.awaits_echo());
}

TEST(CreditTest, ATrackedFrameGetsItsOwnEchoWhateverFollowsIt) {
  Credit credit;
  credit.OnSent(100, /*is_tracked=*/true);
  const std::uint64_t offset = credit.NextEchoRequest(0).value_or(0);
  credit.OnSent(kLargeFrame);
  EXPECT_TRUE(credit.has_tracked_unconfirmed());
  credit.OnEcho(offset, 0);
  EXPECT_FALSE(credit.has_tracked_unconfirmed());
}

TEST(CreditTest, AFalseEchoGivesNoMoreThanWasAskedFor) {
  Credit credit;
  credit.OnSent(kLargeFrame);
  ASSERT_TRUE(credit.NextEchoRequest(0));
  credit.OnSent(1);
  credit.OnEcho(UINT64_MAX, 0);
  EXPECT_EQ(credit.unconfirmed(), 1 + Credit::kFrameCost);
}

TEST(CreditTest, SmallFramesAskOnceASecondAndOneAtATime) {
  Credit credit;
  EXPECT_FALSE(credit.NextEchoRequest(kSecond)) << "nothing was sent";
  credit.OnSent(100);
  EXPECT_FALSE(credit.NextEchoRequest(kSecond / 2));
  EXPECT_TRUE(credit.NextEchoRequest(kSecond));
  credit.OnSent(100);
  EXPECT_FALSE(credit.NextEchoRequest(3 * kSecond));
}

TEST(CreditTest, AConnectionWithoutEchoOrSignOfLifeIsLost) {
  Credit credit;
  EXPECT_FALSE(credit.IsEchoOverdue(100 * kSecond));
  credit.OnSent(100);
  ASSERT_TRUE(credit.NextEchoRequest(100 * kSecond));
  credit.OnEcho(0, 103 * kSecond);
  EXPECT_FALSE(credit.IsEchoOverdue(106 * kSecond));
  EXPECT_GT(credit.unconfirmed(), 0U);
  EXPECT_TRUE(credit.IsEchoOverdue(108 * kSecond));
}

TEST(CreditTest, ALargeFrameMayTakeLongOnANarrowLink) {
  Credit credit;
  credit.OnSent(kLargeFrame);
  ASSERT_TRUE(credit.NextEchoRequest(0));
  EXPECT_FALSE(credit.IsEchoOverdue(60 * kSecond));
  EXPECT_TRUE(credit.IsEchoOverdue(3600 * kSecond));
}

}  // namespace
}  // namespace cairn::net
