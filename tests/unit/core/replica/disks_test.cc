#include "core/replica/disks.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_core.h"

namespace cairn::replica {
namespace {

using Nodes = std::vector<NodeId>;

constexpr bool kIsFull = true;

class DisksTest : public ::testing::Test {
 protected:
  OneCore node_;
  Disks disks_{node_.core};
};

TEST_F(DisksTest, ANodeWithoutRoomLeavesNewBlocksToAMajorityThatHasSome) {
  node_.Hear(2);
  node_.Hear(3);
  EXPECT_TRUE(disks_.MayStoreBlock());
  EXPECT_TRUE(disks_.SetSpace(DiskSpace::kReserveOnly));
  EXPECT_FALSE(disks_.MayStoreBlock());
  EXPECT_TRUE(disks_.HasSpaceForWrites());
  EXPECT_EQ(disks_.FullNodes(), Nodes{1});
}

TEST_F(DisksTest, WhatTheLogHasAlreadyTakesNoRoom) {
  node_.Hear(2);
  node_.Hear(3);
  disks_.SetSpace(DiskSpace::kReserveOnly);
  const Hash tip = node_->log().tip_hash();
  EXPECT_TRUE(disks_.MayStoreBlock(3, tip));
  EXPECT_FALSE(disks_.MayStoreBlock(3, Hash{}));
  EXPECT_FALSE(disks_.MayStoreBlock(4, tip));
}

TEST_F(DisksTest, TheReserveIsForWhereTheDisksOfAMajorityAreFull) {
  node_.Hear(2, Words(3, 3, kIsFull));
  node_.Hear(3);
  disks_.SetSpace(DiskSpace::kReserveOnly);
  EXPECT_TRUE(disks_.MayStoreBlock());
  EXPECT_FALSE(disks_.HasSpaceForWrites());
  EXPECT_EQ(disks_.FullNodes(), (Nodes{1, 2}));
  disks_.SetSpace(DiskSpace::kExhausted);
  EXPECT_FALSE(disks_.MayStoreBlock()) << "then even the reserve is used up";
  EXPECT_TRUE(disks_.IsExhausted());
}

TEST_F(DisksTest, WhoHasNoVoteIsNoPartOfAMajorityWithRoom) {
  node_.Hear(2, Words(3, 3, kIsFull));
  node_.HearLife(3, 77);
  EXPECT_FALSE(disks_.MajorityHasFreeSpace());
  node_.Hear(3);
  EXPECT_TRUE(disks_.MajorityHasFreeSpace());
}

TEST_F(DisksTest, OnlyAChangeOfRoomIsNews) {
  EXPECT_FALSE(disks_.SetSpace(DiskSpace::kAvailable));
  EXPECT_TRUE(disks_.SetSpace(DiskSpace::kReserveOnly));
  EXPECT_FALSE(disks_.SetSpace(DiskSpace::kReserveOnly));
}

}  // namespace
}  // namespace cairn::replica
