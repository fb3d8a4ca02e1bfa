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
  EXPECT_TRUE(disks_.MayTake());
  EXPECT_TRUE(disks_.SetRoom(Room::kReserve));
  EXPECT_FALSE(disks_.MayTake());
  EXPECT_TRUE(disks_.RoomForWrites());
  EXPECT_EQ(disks_.Full(), Nodes{1});
}

TEST_F(DisksTest, WhatTheLogHasAlreadyTakesNoRoom) {
  node_.Hear(2);
  node_.Hear(3);
  disks_.SetRoom(Room::kReserve);
  const Hash tip = node_->log().tip_hash();
  EXPECT_TRUE(disks_.MayTake(3, tip));
  EXPECT_FALSE(disks_.MayTake(3, Hash{}));
  EXPECT_FALSE(disks_.MayTake(4, tip));
}

TEST_F(DisksTest, TheReserveIsForWhereTheDisksOfAMajorityAreFull) {
  node_.Hear(2, Words(3, 3, kIsFull));
  node_.Hear(3);
  disks_.SetRoom(Room::kReserve);
  EXPECT_TRUE(disks_.MayTake());
  EXPECT_FALSE(disks_.RoomForWrites());
  EXPECT_EQ(disks_.Full(), (Nodes{1, 2}));
  disks_.SetRoom(Room::kNone);
  EXPECT_FALSE(disks_.MayTake()) << "then even the reserve is used up";
  EXPECT_TRUE(disks_.HasNone());
}

TEST_F(DisksTest, WhoHasNoVoteIsNoPartOfAMajorityWithRoom) {
  node_.Hear(2, Words(3, 3, kIsFull));
  node_.HearLife(3, 77);
  EXPECT_FALSE(disks_.MajorityHasRoom());
  node_.Hear(3);
  EXPECT_TRUE(disks_.MajorityHasRoom());
}

TEST_F(DisksTest, OnlyAChangeOfRoomIsNews) {
  EXPECT_FALSE(disks_.SetRoom(Room::kFree));
  EXPECT_TRUE(disks_.SetRoom(Room::kReserve));
  EXPECT_FALSE(disks_.SetRoom(Room::kReserve));
}

}  // namespace
}  // namespace cairn::replica
