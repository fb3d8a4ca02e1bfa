#include "core/replica/fencing/rejection_log.h"

#include <gtest/gtest.h>

namespace cairn::replica {
namespace {

TEST(StrangersTest, WhoSpeaksForAWhileIsToldOnceAndAgainAfterAMinute) {
  RejectionLog strangers(kSecond / 2);
  const RejectedSender copy{RejectedSender::Kind::kDuplicateRun, 1, 7, 11, 10};
  int told = 0;
  for (Micros now = kSecond; now < 70 * kSecond; now += kSecond / 10) {
    strangers.Record(copy, now);
    told += static_cast<int>(strangers.TakeReports().size());
  }
  EXPECT_EQ(told, 2);
}

TEST(StrangersTest, AReplacedNodeIsHeardForAsLongAsItSpeaks) {
  RejectionLog strangers(kSecond / 2);
  strangers.Record({RejectedSender::Kind::kReplaced, 1, 7, 11, 0}, kSecond);
  strangers.Record({RejectedSender::Kind::kDuplicateRun, 2, 7, 12, 13}, kSecond);
  EXPECT_TRUE(strangers.IsRejected(RejectedSender::Kind::kReplaced, 1, kSecond + kSecond / 4));
  EXPECT_FALSE(strangers.IsRejected(RejectedSender::Kind::kReplaced, 2, kSecond + kSecond / 4));
  EXPECT_FALSE(strangers.IsRejected(RejectedSender::Kind::kReplaced, 1, 3 * kSecond));
}

TEST(StrangersTest, ARestartIsNoStranger) {
  RejectionLog strangers(kSecond / 2);
  for (std::uint64_t life = 1; life < 9; ++life) {
    for (Micros at = 0; at < kSecond / 4; at += kSecond / 20) {
      strangers.Record({RejectedSender::Kind::kDuplicateRun, 1, 7, life, life - 1},
                       life * kSecond + at);
    }
  }
  EXPECT_TRUE(strangers.TakeReports().empty());
}

}  // namespace
}  // namespace cairn::replica
