#include "core/replica/client_requests.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_core.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

constexpr ClientId kClient = 8;

class ClientRequestsTest : public ::testing::Test {
 protected:
  /// The answers for clients of this node since the last call, by token.
  std::map<Token, api::Answer> TakeAnswers() {
    std::map<Token, api::Answer> answers;
    for (const LocalAnswer& answer : std::exchange(node_->effects.answers, {})) {
      answers[answer.token] = answer.answer;
    }
    return answers;
  }
  std::vector<Token> TakeWritesTo(NodeId leader) {
    std::vector<Token> tokens;
    for (const ForwardWrite& forward : node_.TakeSaid<ForwardWrite>(leader)) {
      tokens.push_back(forward.token);
    }
    return tokens;
  }

  OneCore node_;
  Disks disks_{node_.core};
  ClientRequests requests_{node_.core, disks_, [] { return api::NodeCondition(); }};
};

using Tokens = std::vector<Token>;

TEST_F(ClientRequestsTest, AWriteWaitsForALeaderAndGoesToEachThatFollows) {
  requests_.Submit(5, PutOf(kClient, 1), 0);
  EXPECT_FALSE(requests_.empty());
  requests_.FollowLeader(2, BallotOf(6, 2));
  EXPECT_EQ(TakeWritesTo(2), Tokens{5});
  requests_.FollowLeader(2, BallotOf(6, 2));
  EXPECT_EQ(TakeWritesTo(2), Tokens{}) << "it has it already";
  requests_.FollowLeader(2, BallotOf(7, 2));
  EXPECT_EQ(TakeWritesTo(2), Tokens{5}) << "it may have lost it between its two ballots";
  requests_.FollowLeader(3, BallotOf(8, 3));
  EXPECT_EQ(TakeWritesTo(3), Tokens{5});
  requests_.OnForwardAnswer({5, {Code::kOk, "", 4, "", 3}});
  EXPECT_EQ(TakeAnswers().at(5).slot, 4U);
  EXPECT_TRUE(requests_.empty());
}

TEST_F(ClientRequestsTest, ARepeatedWriteGoesToEachLeaderOnceAndSharesItsAnswer) {
  requests_.FollowLeader(2, BallotOf(6, 2));
  requests_.Submit(5, PutOf(kClient, 1), 0);
  requests_.Submit(6, PutOf(kClient, 1), 0);
  requests_.Submit(7, PutOf(kClient, 1, "another key"), 0);
  EXPECT_EQ(TakeWritesTo(2), (Tokens{5, 7}));
  requests_.FollowLeader(3, BallotOf(8, 3));
  EXPECT_EQ(TakeWritesTo(3), (Tokens{5, 7}));
  requests_.OnForwardAnswer({5, {Code::kOk, "", 4, "", 3}});
  const auto answers = TakeAnswers();
  EXPECT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers.at(6).slot, 4U);
}

TEST_F(ClientRequestsTest, ARepeatedWriteIsForwardedWhenTheFirstOneHasExpired) {
  requests_.FollowLeader(2, BallotOf(6, 2));
  requests_.Submit(5, PutOf(kClient, 1), 0);
  node_->now += node_->options.timing.expire / 2;
  requests_.Submit(6, PutOf(kClient, 1), 0);
  node_->now += node_->options.timing.expire / 2;
  requests_.ExpireWaiting();
  EXPECT_EQ(TakeAnswers().at(5).code, Code::kUnknownOutcome);
  requests_.FollowLeader(2, BallotOf(6, 2));
  EXPECT_EQ(TakeWritesTo(2), (Tokens{5, 6}));
}

TEST_F(ClientRequestsTest, AWrongRequestIsAnsweredAtOnce) {
  requests_.Submit(5, PutOf(kClient, 1, ""), 0);
  requests_.Read(6, "", {});
  auto answers = TakeAnswers();
  EXPECT_EQ(answers[5].code, Code::kUsage);
  EXPECT_EQ(answers[6].code, Code::kUsage);
  EXPECT_TRUE(requests_.empty());
}

TEST_F(ClientRequestsTest, WhatALeaderHandsBackIsTriedAgain) {
  requests_.FollowLeader(2, BallotOf(6, 2));
  requests_.Submit(5, PutOf(kClient, 1), 0);
  EXPECT_EQ(TakeWritesTo(2), Tokens{5});
  requests_.OnForwardAnswer({5, {Code::kUnavailable, "node 2 does not lead", 0, "", 0}});
  EXPECT_TRUE(TakeAnswers().empty());
  requests_.FollowLeader(2, BallotOf(6, 2));
  EXPECT_EQ(TakeWritesTo(2), Tokens{5});
}

TEST_F(ClientRequestsTest, ARefusalByOneLeaderSettlesNothingThatAnotherOneHasToo) {
  const ForwardAnswer full{5, {Code::kFull, "no room", 0, "", 3}};
  requests_.FollowLeader(2, BallotOf(6, 2));
  requests_.Submit(5, PutOf(kClient, 1), 0);
  requests_.OnForwardAnswer(full);
  EXPECT_EQ(TakeAnswers().at(5).code, Code::kFull);
  requests_.Submit(5, PutOf(kClient, 2), 0);
  requests_.FollowLeader(3, BallotOf(7, 3));
  requests_.OnForwardAnswer(full);
  EXPECT_EQ(TakeAnswers().at(5).code, Code::kUnknownOutcome);
}

TEST_F(ClientRequestsTest, WhatWasGivenUpIsSurelyNotAppliedUnlessItWasOnItsWay) {
  requests_.FollowLeader(2, BallotOf(6, 2));
  requests_.Submit(5, PutOf(kClient, 1), 0);
  requests_.Read(6, "key", {});
  requests_.FollowLeader(0, {});
  requests_.Submit(7, PutOf(kClient, 2), 0);
  requests_.ExpireWaiting();
  EXPECT_TRUE(TakeAnswers().empty());
  node_->now += node_->options.timing.park;
  requests_.ExpireWaiting();
  auto answers = TakeAnswers();
  EXPECT_EQ(answers[5].code, Code::kUnknownOutcome);
  EXPECT_EQ(answers[6].code, Code::kUnavailable);
  EXPECT_EQ(answers[7].code, Code::kUnavailable);
  EXPECT_TRUE(requests_.empty());
}

TEST_F(ClientRequestsTest, ALeaderPutsARequestIntoOneBlockAndTellsAllWhoSentIt) {
  node_.Lead();
  requests_.OnForwardWrite(2, {9, PutOf(kClient, 1)});
  requests_.OnForwardWrite(3, {4, PutOf(kClient, 1)});  // The client has also asked node 3.
  ASSERT_TRUE(requests_.HasQueuedWrites());
  const std::vector<Request> batch = requests_.TakeBatch(4);
  ASSERT_EQ(batch.size(), 1U);
  EXPECT_FALSE(requests_.HasQueuedWrites());
  const BlockPtr block = chain::Seal(4, node_->log().tip_hash(), 2000, batch);
  requests_.OnApplied(*block, {{Code::kOk, 4}});
  for (const auto& [node, token] : {std::pair<NodeId, Token>(2, 9), {3, 4}}) {
    const auto answers = node_.TakeSaid<ForwardAnswer>(node);
    ASSERT_EQ(answers.size(), 1U) << node;
    EXPECT_EQ(answers[0].token, token);
    EXPECT_EQ(answers[0].answer.slot, 4U);
  }
}

TEST_F(ClientRequestsTest, WhereKeysAreRequiredNoWriteWithoutAnAuthorEntersTheChain) {
  node_.Lead();
  node_->RebuildCallers({.clients = {{{1}, {"admin"}}}}, true);
  Request put = PutOf(kClient, 1);
  requests_.OnForwardWrite(2, {9, put});
  EXPECT_FALSE(requests_.HasQueuedWrites());
  EXPECT_EQ(node_.TakeSaid<ForwardAnswer>(2).at(0).answer.code, Code::kDenied);
  put.author.bytes[0] = 1;
  requests_.OnForwardWrite(2, {10, put});
  EXPECT_TRUE(requests_.HasQueuedWrites());
}

TEST_F(ClientRequestsTest, WhoLeadsNoMoreHandsBackWhatIsInNoBlock) {
  node_.Lead();
  requests_.OnForwardWrite(2, {9, PutOf(kClient, 1)});
  (void)requests_.TakeBatch(4);
  requests_.OnForwardWrite(2, {10, PutOf(kClient, 2)});
  requests_.OnForwardRead(2, 0, {11, "key"});
  node_->leader.reset();
  requests_.OnStopLeading();
  requests_.OnForwardWrite(2, {12, PutOf(kClient, 3)});
  Tokens handed_back;
  for (const ForwardAnswer& answer : node_.TakeSaid<ForwardAnswer>(2)) {
    EXPECT_EQ(answer.answer.code, Code::kUnavailable);
    EXPECT_EQ(answer.answer.leader, 0U) << "so that node 2 tries again";
    handed_back.push_back(answer.token);
  }
  EXPECT_EQ(handed_back, (Tokens{10, 11, 12}));
}

TEST_F(ClientRequestsTest, AReadIsAnsweredWhenAQuorumHasSpokenAndItsNodeTakesAnswers) {
  node_.Lead();
  requests_.OnForwardRead(2, 0, {9, "key"});
  requests_.reads().BeginRound(3);
  requests_.ServeReads();
  EXPECT_TRUE(node_.TakeSaid<ForwardAnswer>(2).empty());
  requests_.reads().EndRound();
  requests_.SetAnswerCapacity(2, 0);
  EXPECT_FALSE(requests_.HasReadyRead());
  requests_.ServeReads();
  EXPECT_TRUE(node_.TakeSaid<ForwardAnswer>(2).empty());
  requests_.SetAnswerCapacity(2, 1000);
  EXPECT_TRUE(requests_.HasReadyRead());
  requests_.ServeReads();
  const auto answers = node_.TakeSaid<ForwardAnswer>(2);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].answer.value, "word");
  EXPECT_EQ(answers[0].answer.slot, 3U);
}

TEST_F(ClientRequestsTest, AWriteOfTheChainIsAnsweredFromItsSession) {
  node_.Lead();
  requests_.OnForwardWrite(2, {9, PutOf(7, 3)});  // Block 3 contains it (chain_builder.h).
  EXPECT_FALSE(requests_.HasQueuedWrites());
  const auto answers = node_.TakeSaid<ForwardAnswer>(2);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].answer.slot, 3U);
}

TEST(ClientRequestsDeathTest, ABlockHasRequestsAndEachHasAnOutcome) {
  OneCore node;
  const Disks disks(node.core);
  ClientRequests requests(node.core, disks, [] { return api::NodeCondition(); });
  EXPECT_DEATH((void)requests.TakeBatch(4), "a block has requests");
  EXPECT_DEATH(requests.OnApplied(*paxos::Chain(2)[2], {}), "each request has an outcome");
}

}  // namespace
}  // namespace cairn::replica
