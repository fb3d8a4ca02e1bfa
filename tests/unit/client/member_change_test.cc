#include "client/member_change.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "unit/client/fake_members.h"

namespace cairn::client {
namespace {

class MemberChangeTest : public ::testing::Test {
 protected:
  using Kind = MemberChangeRequest::Kind;

  /// `step` gets the number of each round, from 1 on. The wait ends after 200 rounds.
  OperationResult Change(const MemberChangeRequest& order,
                         const std::function<void(int)>& step = nullptr) {
    int round = 0;
    const auto goes_on = [&] {
      ++round;
      if (step) {
        step(round);
      }
      return round < 200;
    };
    const auto progress = [this](const std::string& words) { said_ += words + "\n"; };
    MemberChangeResult outcome =
        ChangeMembers(client_, order, {.on_progress = progress, .should_continue = goes_on});
    roll_ = outcome.membership;
    return outcome.result;
  }

  FakeCluster fake_{3};
  FakeMembers cluster_{&fake_};
  Client client_{fake_.cluster, {}, fake_.MakeEnvironment()};
  std::string said_;
  MembershipView roll_;
};

TEST_F(MemberChangeTest, AnAdditionIsOrderedOnceAndFollowedUntilTheNodeVotes) {
  const OperationResult result =
      Change({.kind = Kind::kAdd, .node = 4, .address = FakeMembers::AddressOf(4)}, [&](int round) {
        if (round == 20) {
          fake_.nodes[4].up = true;
          cluster_.behind = {4};
        } else if (round == 50) {
          cluster_.behind.clear();
          cluster_.GiveVote(4);
        }
      });
  EXPECT_EQ(result.value, "node 4 votes") << result.message;
  EXPECT_EQ(
      said_,
      "waiting for node 4 to run at 127.0.0.1:5004\nnode 4 is catching up: 10 of 1,001 blocks\n");
  ASSERT_EQ(cluster_.orders.size(), 1U);
  EXPECT_EQ(cluster_.orders[0].slot, 1000U) << "a slot from before the order";
  EXPECT_EQ(roll_.CountActiveVoters(), 4U);
  EXPECT_EQ(roll_.CountTolerableFailures(), 1U);
}

TEST_F(MemberChangeTest, ALearnerIsThereWhenItHasCaughtUpAndCountsNowhere) {
  fake_.nodes[4].up = true;
  cluster_.behind = {4};
  const OperationResult result =
      Change({.kind = Kind::kAdd, .node = 4, .address = FakeMembers::AddressOf(4), .learner = true},
             [&](int round) {
               if (round == 3) {
                 cluster_.behind.clear();
               }
             });
  EXPECT_EQ(result.value, "node 4 is a learner") << result.message;
  EXPECT_TRUE(Contains(said_, "node 4 is catching up")) << said_;
  EXPECT_EQ(roll_.CountActiveVoters(), 3U);
}

TEST_F(MemberChangeTest, ARefusalIsFinalEvenIfItIsUnavailable) {
  cluster_.refusal = api::Answer{
      Code::kUnavailable, "one at a time", 0, {}, 1, 0, api::ChangeRefusal::kChangeInProgress};
  const OperationResult result = Change({.kind = Kind::kRemove, .node = 2});
  EXPECT_EQ(result.code, Code::kUnavailable);
  EXPECT_EQ(result.message, "one at a time");
  EXPECT_EQ(cluster_.orders.size(), 1U);
}

TEST_F(MemberChangeTest, ARemovedNodeMayBeSwitchedOffOnlyWhenTheChangeIsClosed) {
  cluster_.closes = false;
  const OperationResult open = Change({.kind = Kind::kRemove, .node = 3});
  EXPECT_EQ(open.code, Code::kUnknownOutcome);
  EXPECT_TRUE(Contains(open.message, "Do not switch node 3 off yet")) << open.message;
  EXPECT_EQ(said_, "node 3 must keep running: the change waits for a signed head\n");

  const OperationResult closed = Change({.kind = Kind::kRemove, .node = 3}, [&](int round) {
    cluster_.table.change_pending = round < 5;
  });
  EXPECT_EQ(closed.value, "node 3 may be switched off") << closed.message;
  EXPECT_FALSE(roll_.table.change_pending);
  EXPECT_EQ(client_.timeout(), Options{}.timeout);
}

TEST_F(MemberChangeTest, WithoutAMajorityNothingIsSentAndALostOneLeavesTheOutcomeOpen) {
  const MemberChangeRequest order{
      .kind = Kind::kAdd, .node = 4, .address = FakeMembers::AddressOf(4)};
  cluster_.quorum = false;
  EXPECT_EQ(Change(order).code, Code::kUnavailable);
  EXPECT_TRUE(cluster_.orders.empty());

  cluster_.quorum = true;
  const OperationResult result = Change(order, [&](int /*round*/) { cluster_.quorum = false; });
  EXPECT_EQ(result.code, Code::kUnknownOutcome);
  EXPECT_TRUE(result.message.starts_with(
      "no node with a majority answers; the cluster has accepted the change"))
      << result.message;
}

TEST_F(MemberChangeTest, AReplacementWaitsForTheReadmission) {
  fake_.nodes[3].up = false;
  const OperationResult result = Change(
      {.kind = Kind::kReplace, .node = 3, .address = FakeMembers::AddressOf(3)}, [&](int round) {
        if (round == 20) {
          fake_.nodes[3].up = true;
          cluster_.wiped = {3};
        } else if (round == 50) {
          cluster_.GiveVote(3);
        }
      });
  EXPECT_EQ(result.value, "node 3 votes") << result.message;
  EXPECT_EQ(
      said_,
      "waiting for node 3 to run at 127.0.0.1:5003\nwaiting for the leader to readmit node 3\n");
}

TEST_F(MemberChangeTest, AReplacementWaitsUntilTheSuccessorKnowsOfItsVote) {
  cluster_.wiped = {3};
  const OperationResult result = Change(
      {.kind = Kind::kReplace, .node = 3, .address = FakeMembers::AddressOf(3)}, [&](int round) {
        if (round == 20) {
          cluster_.GiveVote(3);
          cluster_.behind = {3};
        } else if (round == 50) {
          cluster_.behind.clear();
        }
      });
  EXPECT_EQ(result.value, "node 3 votes") << result.message;
  EXPECT_TRUE(Contains(said_, "waiting for node 3 to learn of its vote")) << said_;
}

TEST_F(MemberChangeTest, APredecessorThatStillRunsIsNotTakenForItsSuccessor) {
  const OperationResult result =
      Change({.kind = Kind::kReplace, .node = 3, .address = FakeMembers::AddressOf(8)});
  EXPECT_EQ(result.code, Code::kUnknownOutcome);
  EXPECT_EQ(said_,
            "the old node 3 is still running: stop it, and start the new one at 127.0.0.1:5008\n");
}

TEST_F(MemberChangeTest, AReplacementThatWouldCostTheMajorityIsNotSent) {
  fake_.nodes[2].up = false;
  const OperationResult result =
      Change({.kind = Kind::kReplace, .node = 3, .address = FakeMembers::AddressOf(8)});
  EXPECT_EQ(result.code, Code::kUsage);
  EXPECT_TRUE(Contains(result.message, "no majority would be left")) << result.message;
  EXPECT_TRUE(cluster_.orders.empty());
}

TEST_F(MemberChangeTest, ANodeThatIsRemovedWhileItJoinsEndsTheWait) {
  const OperationResult result = Change(
      {.kind = Kind::kAdd, .node = 4, .address = FakeMembers::AddressOf(4)}, [&](int /*round*/) {
        cluster_.table.entries.pop_back();
        cluster_.table.changed_slot = ++cluster_.decided;
      });
  EXPECT_EQ(result.code, Code::kNotFound);
}

TEST_F(MemberChangeTest, AVoterThatHasLostItsDirectoryIsConnectedAndDoesNotCount) {
  cluster_.wiped = {2};
  const MembershipView roll = BuildMembershipView(client_.StatusOfAll());
  EXPECT_TRUE(roll.Find(2)->connected);
  EXPECT_FALSE(roll.Find(2)->is_active_voter);
  EXPECT_EQ(roll.CountTolerableFailures(), 0U);
}

}  // namespace
}  // namespace cairn::client
