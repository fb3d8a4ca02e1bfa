#include "door/etcd/leader_watch.h"

#include <gtest/gtest.h>

namespace cairn::door::etcd {
namespace {

TEST(LeaderWatchTest, AnElectionIsNoReasonToLeave) {
  LeaderWatch watch;
  watch.Note(10 * kSecond, false);
  EXPECT_FALSE(watch.IsGone(10 * kSecond));
  watch.Note(11 * kSecond, true);
  watch.Note(12 * kSecond, false);
  EXPECT_FALSE(watch.IsGone(13 * kSecond));
}

TEST(LeaderWatchTest, ALeaderThatStaysAwayIsGone) {
  LeaderWatch watch;
  for (Micros now = 10 * kSecond; now <= 13 * kSecond; now += kSecond) {
    EXPECT_FALSE(watch.IsGone(now));
    watch.Note(now, false);
  }
  EXPECT_TRUE(watch.IsGone(13 * kSecond));
}

TEST(LeaderWatchTest, WhatWasSaidLongAgoDoesNotCount) {
  LeaderWatch watch;
  watch.Note(10 * kSecond, false);
  watch.Note(11 * kSecond, false);
  watch.Note(100 * kSecond, false);
  EXPECT_FALSE(watch.IsGone(100 * kSecond));
  for (Micros now = 101 * kSecond; now <= 103 * kSecond; now += kSecond) {
    watch.Note(now, false);
  }
  EXPECT_TRUE(watch.IsGone(103 * kSecond));
  EXPECT_FALSE(watch.IsGone(200 * kSecond));
}

TEST(LeaderWatchTest, ANodeThatHasNoRoomForDecidedBlocksDoesNotFollow) {
  api::ReplicaStatus node;
  EXPECT_FALSE(FollowsALeader(node));
  node.quorum = true;
  node.tip = 5;
  node.goal = 6;
  EXPECT_TRUE(FollowsALeader(node));
  node.full = true;
  EXPECT_FALSE(FollowsALeader(node));
  node.goal = 5;
  EXPECT_TRUE(FollowsALeader(node)) << "no other node has more to tell";
}

}  // namespace
}  // namespace cairn::door::etcd
