#include "node/observe/replica_event_logger.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

/// A node's status as the replica reports it, and the log lines about it.
class NewsTest : public ::testing::Test {
 protected:
  NewsTest() {
    status_.node = 2;
    status_.role = api::NodeRole::kFollower;
    status_.heard = 3;
    who_ = confirmed_ = {{1, 11}, {2, 12}, {3, 13}};
  }

  /// The lines that are logged at this time, each ended by "|".
  std::string At(Micros now) {
    said_.clear();
    news_.Poll({.status = status_,
                .leadership = lead_,
                .fetched = fetched_,
                .incarnations = who_,
                .confirmed = confirmed_},
               now);
    return said_;
  }
  /// Sets the tip of this node, the goal and the leader.
  void Stand(Slot tip, Slot goal, NodeId leader) {
    status_.tip = tip;
    status_.goal = goal;
    status_.leader = leader;
  }
  void Lead(Ballot ballot) {
    lead_ = {ballot, {1, 2}, 1, 8, 8};
    status_.role = api::NodeRole::kLeader;
    status_.promised = ballot;
    status_.leader = 2;
  }

  api::ReplicaStatus status_;
  replica::Leadership lead_;
  std::map<NodeId, Slot> fetched_;
  Incarnations who_;
  Incarnations confirmed_;
  std::string said_;
  ReplicaEventLogger news_{[this](const std::string& line) { said_ += line + "|"; }};
};

TEST_F(NewsTest, ANodeThatComesBackFarBehindSaysHowFarFromWhomAndHowFast) {
  Stand(5000, 5000, 0);
  EXPECT_EQ(At(kSecond), "");
  Stand(5000, 16'638, 3);
  EXPECT_EQ(At(2 * kSecond), "") << "in a moment it is known who sends them";
  fetched_ = {{1, 256}, {3, 256}};
  status_.tip = 5512;
  EXPECT_EQ(At(2 * kSecond + 10'000),
            "is 11,638 blocks behind, at 5000 of 16638, and fetches them from nodes 1 and 3|");
  EXPECT_EQ(At(4 * kSecond), "");
  status_.tip = 10'512;
  EXPECT_EQ(At(7 * kSecond + 10'000),
            "is still 6,126 blocks behind, and gets 1,000 a second from nodes 1 and 3|");
  status_.tip = 16'638;
  EXPECT_EQ(At(8 * kSecond),
            "has caught up: 11,638 blocks from nodes 1 and 3 in 6.0 s, 1,939 a second; its newest "
            "is 16638|");
  EXPECT_EQ(At(9 * kSecond), "");
}

TEST_F(NewsTest, AnInstallTellsItsProgressInPlaceOfMissingBlocks) {
  Stand(5, 90'000, 3);
  status_.installs = 80'000;
  EXPECT_EQ(At(kSecond), "fetches the checkpoint of slot 80000 from the other nodes|");
  EXPECT_EQ(At(6 * kSecond), "still waits for the index of the checkpoint of slot 80000|");
  status_.parts = 2000;
  status_.parts_here = 1200;
  EXPECT_EQ(At(7 * kSecond), "");
  EXPECT_EQ(At(11 * kSecond), "has 1,200 of 2,000 parts of the checkpoint of slot 80000|");
}

TEST_F(NewsTest, AFewMissedBlocksAreOneLine) {
  Stand(5, 5, 0);
  EXPECT_EQ(At(kSecond), "");
  Stand(8, 8, 3);
  EXPECT_EQ(At(kSecond + 10'000), "was 3 blocks behind, and fetched up to slot 8 from node 3|");
  Stand(9, 10, 3);
  EXPECT_EQ(At(2 * kSecond), "") << "who follows is a block behind all the time";
}

TEST_F(NewsTest, ANodeThatLosesItsLinksHasNotCaughtUp) {
  Stand(2, 1, 0);
  EXPECT_EQ(At(kSecond), "");
  Stand(2, 5, 3);
  EXPECT_EQ(At(kSecond + 10'000), "");
  Stand(2, 2, 0);
  EXPECT_EQ(At(kSecond + 20'000), "") << "only linked nodes tell it the goal";
  Stand(5, 5, 3);
  EXPECT_EQ(At(kSecond + 30'000), "was 3 blocks behind, and fetched up to slot 5 from node 3|");
}

TEST_F(NewsTest, ANodeCatchesUpWithoutALeaderToo) {
  Stand(0, 9000, 0);
  EXPECT_EQ(At(kSecond), "");
  fetched_ = {{1, 9000}};
  status_.tip = 9000;
  EXPECT_EQ(At(2 * kSecond), "was 9,000 blocks behind, and fetched up to slot 9000 from node 1|");
}

TEST_F(NewsTest, AChangeOfLeadersIsNoReturn) {
  Stand(5, 5, 3);
  EXPECT_EQ(At(kSecond), "");
  Stand(5, 5, 0);
  EXPECT_EQ(At(2 * kSecond), "");
  Stand(5, 9, 1);
  EXPECT_EQ(At(2 * kSecond + kSecond / 2), "");
}

TEST_F(NewsTest, ALeaderSaysWithWhosePromisesItLeadsAndWhatItAdopted) {
  Lead({4, 2, 12});
  EXPECT_EQ(At(kSecond),
            "leads in ballot 4.2 with the promises of nodes 1 and 2; no block was undecided|");
  EXPECT_EQ(At(2 * kSecond), "");
  Lead({5, 2, 12});
  lead_.tip = 10;
  EXPECT_EQ(At(3 * kSecond),
            "leads in ballot 5.2 with the promises of nodes 1 and 2; it adopted blocks 9 to 10, "
            "undecided until now, from node 1|");
}

TEST_F(NewsTest, ALeaderThatLosesItsMajoritySaysSoOnce) {
  Lead({4, 2, 12});
  (void)At(kSecond);
  status_.role = api::NodeRole::kFollower;
  status_.heard = 1;
  status_.missing = {1, 3};
  EXPECT_EQ(At(2 * kSecond),
            "no longer leads in ballot 4.2: it has lost its majority: it is connected with 1 of 3 "
            "nodes (itself included)|");
  EXPECT_EQ(At(3 * kSecond), "");
}

TEST_F(NewsTest, ADeposedLeaderNamesTheHigherBallot) {
  Lead({4, 2, 12});
  (void)At(kSecond);
  status_.role = api::NodeRole::kFollower;
  status_.promised = {5, 3, 13};
  EXPECT_EQ(At(2 * kSecond), "no longer leads in ballot 4.2: ballot 5.3 is higher|");
}

TEST_F(NewsTest, AReadmissionIsALineAndWhoIsWhoFromTheBeginningIsNone) {
  EXPECT_EQ(At(kSecond), "");
  who_[3] = 0x33;
  confirmed_.erase(3);
  EXPECT_EQ(At(kSecond + 10'000), "") << "node 3 may not know of its vote yet";
  confirmed_[3] = 0x33;
  EXPECT_EQ(At(2 * kSecond),
            "node 3 is readmitted as incarnation 0000000000000033, and votes again|");
  EXPECT_EQ(At(3 * kSecond), "");
}

TEST_F(NewsTest, AWipedNodeDoesNotLogTheReadmissionsThatItReplays) {
  confirmed_ = {{1, 11}, {3, 0x33}};
  EXPECT_EQ(At(kSecond), "");
  who_ = {{1, 11}, {2, 0x22}, {3, 0x33}};
  EXPECT_EQ(At(2 * kSecond), "");
  confirmed_[2] = 0x222;
  EXPECT_EQ(At(3 * kSecond), "") << "the block is decided, and not yet stored and applied";
  who_[2] = 0x222;
  EXPECT_EQ(At(4 * kSecond),
            "this node is readmitted as incarnation 0000000000000222, and votes again|");
  EXPECT_EQ(At(5 * kSecond), "");
}

TEST_F(NewsTest, LostBlocksThatAreBackAreALine) {
  status_.lost = 12;
  EXPECT_EQ(At(kSecond), "");
  status_.lost = 4;
  EXPECT_EQ(At(2 * kSecond), "");
  status_.lost = 0;
  EXPECT_EQ(At(3 * kSecond),
            "the blocks that its disk had lost are back, verified by the hashes of the blocks "
            "above: its ledger is complete again|");
}

}  // namespace
}  // namespace cairn::node
