#include "api/lease.h"

#include <gtest/gtest.h>

namespace cairn::api {
namespace {

TEST(LeaseTest, ComesBackAsItWas) {
  EXPECT_EQ(DecodeGrant(EncodeGrant({7, 10}))->seconds, 10U);
  EXPECT_EQ(DecodeRevoke(EncodeRevoke({7, 9})), (LeaseRevoke{7, 9}));
  const std::vector<LeaseState> leases = {{1, 2, 3}, {4, 5, 6}};
  EXPECT_EQ(DecodeLeases(EncodeLeases(leases)), leases);
}

TEST(LeaseTest, WhatNoLeaseCanBeIsRefused) {
  EXPECT_FALSE(DecodeGrant(EncodeGrant({0, 10})));
  EXPECT_FALSE(DecodeGrant(EncodeGrant({7, 0})));
  EXPECT_FALSE(DecodeGrant(EncodeGrant({7, kMaxLeaseSeconds + 1})));
  EXPECT_FALSE(DecodeGrant("short"));
  EXPECT_FALSE(DecodeRevoke(EncodeRevoke({})));
  EXPECT_FALSE(DecodeRevoke(""));
  EXPECT_TRUE(DecodeLeases("short").empty());
}

}  // namespace
}  // namespace cairn::api
