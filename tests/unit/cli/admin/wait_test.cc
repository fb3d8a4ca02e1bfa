#include <gtest/gtest.h>

#include <map>

#include "cli/admin/admin_commands.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

/// Node 1 leads, and all three nodes have applied slot 10.
class WaitVerbTest : public CommandFixture {
 protected:
  WaitVerbTest() {
    for (NodeId id = 1; id <= 3; ++id) {
      api::StatusReport& report = reports_[id];
      report.replica.node = id;
      report.replica.quorum = true;
      report.incarnation = id;
      report.members.table = MembersFromIncarnations({{1, 1}, {2, 2}, {3, 3}});
      Reach(id, 10);
      fake_.nodes[id].answer = [this, id](const api::CallBody&) {
        meanwhile_();
        return api::ReplyBody(reports_[id]);
      };
    }
    Elect(1);
  }
  void Elect(NodeId leader) {
    for (auto& [id, report] : reports_) {
      report.replica.leader = leader;
      report.replica.role = id == leader ? api::NodeRole::kLeader : api::NodeRole::kFollower;
    }
  }
  void Reach(NodeId id, Slot slot) {
    api::ReplicaStatus& status = reports_[id].replica;
    status.tip = status.decided = status.applied = slot;
    status.tip_hash.bytes[0] = static_cast<std::uint8_t>(slot);
  }
  int Wait(std::vector<std::string> words) {
    words.insert(words.begin(), "wait");
    words.insert(words.end(), {"--config", File(), "--timeout", "5"});
    return Run(words);
  }

  std::map<NodeId, api::StatusReport> reports_;
  std::function<void()> meanwhile_ = [] {};
};

TEST_F(WaitVerbTest, AnObstacleOfAnAwaitedNodeEndsTheWaitBeforeTheTimeout) {
  Reach(3, 5);
  const api::StatusReport behind = reports_[3];
  const auto expect = [&](const std::string& reason) {
    EXPECT_EQ(Wait({"--caught-up", "3"}), 3);
    EXPECT_TRUE(err_.starts_with("cairn wait: " + reason)) << err_;
    EXPECT_EQ(Wait({"--caught-up", "2"}), 0) << err_;
    reports_[3] = behind;
  };
  reports_[3].replica.full = true;
  expect("the disk of node 3 is full");
  reports_[3].era.bytes[0] = 1;
  reports_[1].links = {{3, api::LinkState::kOtherEra}};
  expect("node 3 has its data from before a restore");
  reports_[3].replica.removed = 4;
  expect("node 3 runs on the directory from before its removal");
  reports_[1].replica.version = reports_[1].replica.speaks = reports_[2].replica.speaks = 2;
  expect("the release of node 3 does not support cluster version 2");
}

TEST_F(WaitVerbTest, AnObstacleThatGoesAwayAtOnceEndsNoWait) {
  Reach(3, 5);
  reports_[3].replica.full = true;
  meanwhile_ = [this, calls = 0]() mutable {
    if (++calls == 30) {
      reports_[3].replica.full = false;
      Reach(3, 10);
    }
  };
  EXPECT_EQ(Wait({"--same-tip"}), 0) << err_;
}

TEST_F(WaitVerbTest, ALeaderCountsOnlyWhileAMajorityFollowsIt) {
  ASSERT_EQ(Wait({"--leader"}), 0) << err_;
  EXPECT_EQ(out_, "1\n");
  EXPECT_EQ(Wait({"--no-leader"}), 3);
  fake_.nodes[1].up = false;
  EXPECT_EQ(Wait({"--leader"}), 4) << "the followers still name the dead one";
  EXPECT_EQ(out_, "");
  EXPECT_EQ(Wait({"--no-leader"}), 0);
  fake_.nodes[1].up = true;
  fake_.nodes[2].up = fake_.nodes[3].up = false;
  EXPECT_EQ(Wait({"--leader"}), 4) << "it has not noticed that it is alone";
}

TEST_F(WaitVerbTest, ItWaitsForTheNewLeader) {
  EXPECT_EQ(Wait({"--new-leader", "1"}), 3);
  EXPECT_EQ(err_, "cairn wait: timed out after 5.0 s: node 1 still leads\n");
  meanwhile_ = [this, then = fake_.now + 2 * kSecond] { Elect(fake_.now < then ? 1 : 3); };
  ASSERT_EQ(Wait({"--new-leader", "1", "--json"}), 0) << err_;
  EXPECT_EQ(text::Json::parse(out_)["leader"], 3);
}

TEST_F(WaitVerbTest, ANodeIsDownWhenNobodyHearsIt) {
  EXPECT_EQ(Wait({"--up", "1,2,3"}), 0) << err_;
  EXPECT_EQ(Wait({"--down", "3"}), 3);
  fake_.nodes[3].up = false;
  reports_[1].links = {{3, api::LinkState::kUp}};
  EXPECT_EQ(Wait({"--up", "3"}), 3);
  EXPECT_EQ(Wait({"--down", "3"}), 3);
  reports_[1].links = {{3, api::LinkState::kSilent}};
  EXPECT_EQ(Wait({"--down", "3"}), 0) << err_;
  EXPECT_EQ(Wait({"--same-tip"}), 3);
  EXPECT_EQ(Wait({"--same-tip", "--down", "3"}), 0) << err_;
}

TEST_F(WaitVerbTest, ANodeCatchesUpAlthoughTheLeaderGoesOn) {
  Reach(3, 5);
  EXPECT_EQ(Wait({"--caught-up", "3"}), 3);
  EXPECT_EQ(err_, "cairn wait: timed out after 5.0 s: node 3 has applied slot 5 of 10\n");
  meanwhile_ = [this] {
    Reach(1, reports_[1].replica.tip + 1);
    Reach(3, reports_[1].replica.tip - 5);
  };
  EXPECT_EQ(Wait({"--caught-up", "3"}), 0) << err_;
}

TEST_F(WaitVerbTest, TheSameSlotWithAnotherHashIsNotTheSameTip) {
  EXPECT_EQ(Wait({"--same-tip"}), 0) << err_;
  reports_[2].replica.tip_hash.bytes[1] = 1;
  EXPECT_EQ(Wait({"--same-tip"}), 3);
}

TEST_F(WaitVerbTest, AWipedNodeIsReadmittedWhenTheLeadersTableHasItsNewLife) {
  reports_[3].incarnation = 33;
  reports_[3].replica.role = api::NodeRole::kLearner;
  EXPECT_EQ(Wait({"--caught-up", "3"}), 0) << err_;
  EXPECT_EQ(Wait({"--readmitted", "3"}), 3);
  EXPECT_EQ(Wait({"--same-tip"}), 3);
  reports_[3].replica.role = api::NodeRole::kFollower;
  EXPECT_EQ(Wait({"--readmitted", "3"}), 3);
  reports_[1].members.table.entries[2].incarnation = 33;
  EXPECT_EQ(Wait({"--readmitted", "3"}), 0) << err_;
  reports_[3].replica.leader = 0;
  EXPECT_EQ(Wait({"--readmitted", "3"}), 3) << "it is cut off from the leader";
}

TEST_F(WaitVerbTest, WhatCanNeverHoldEndsAtOnce) {
  const Micros began = fake_.now;
  EXPECT_EQ(Wait({}), 2);
  EXPECT_EQ(Wait({"--down", "7"}), 2);
  EXPECT_EQ(Wait({"--down", "1", "--up", "1"}), 2);
  EXPECT_EQ(Wait({"--leader", "--no-leader"}), 2);
  for (auto& [id, node] : fake_.nodes) {
    node.refuses = api::Answer{Code::kDenied, "unknown key", 0, "", 0};
  }
  EXPECT_EQ(Wait({"--down", "1"}), 7);
  EXPECT_LT(fake_.now - began, kSecond);
}

}  // namespace
}  // namespace cairn::cli
