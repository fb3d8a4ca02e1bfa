#include "net/wire/socket_readiness.h"

#include <gtest/gtest.h>

namespace cairn::net {
namespace {

TEST(SocketReadinessTest, TellsOnlyAfterALookThatFoundNothing) {
  SocketReadiness bell;
  EXPECT_FALSE(bell.is_armed());
  bell.OnChecked(true);
  EXPECT_FALSE(bell.is_armed());
  bell.OnChecked(false);
  EXPECT_TRUE(bell.is_armed());
}

TEST(SocketReadinessTest, TellsNoMoreAfterAnyOtherCall) {
  SocketReadiness bell;
  bell.OnChecked(false);
  bell.Invalidate();
  EXPECT_FALSE(bell.is_armed());
  EXPECT_FALSE(bell.ConsumeIdle());
}

TEST(SocketReadinessTest, AWaitThatHeardNothingSavesOneLook) {
  SocketReadiness bell;
  bell.OnChecked(false);
  EXPECT_FALSE(bell.ConsumeIdle());
  bell.OnWaited(false);
  EXPECT_TRUE(bell.is_armed());
  EXPECT_TRUE(bell.ConsumeIdle());
  EXPECT_FALSE(bell.ConsumeIdle());
  EXPECT_TRUE(bell.is_armed());
}

TEST(SocketReadinessTest, AWaitThatHeardSomethingAsksForALook) {
  SocketReadiness bell;
  bell.OnChecked(false);
  bell.OnWaited(true);
  EXPECT_FALSE(bell.is_armed());
  EXPECT_FALSE(bell.ConsumeIdle());
}

TEST(SocketReadinessTest, SilenceIsOverWithTheNextCall) {
  SocketReadiness bell;
  bell.OnChecked(false);
  bell.OnWaited(false);
  bell.Invalidate();
  EXPECT_FALSE(bell.ConsumeIdle());
}

}  // namespace
}  // namespace cairn::net
