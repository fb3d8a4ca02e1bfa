// With three voters, a follower decides a block from its own vote and its leader's (R5, R9).

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

/// Shorter than any timeout that would replace the leader.
constexpr Micros kMoment = 100'000;

class LeadersVoteTest : public ::testing::Test {
 protected:
  using Pending = std::shared_ptr<std::optional<api::Answer>>;

  void SetUp() override { Form(3); }
  void TearDown() override { EXPECT_EQ(cluster_->Trouble(), "none"); }

  void Form(std::size_t nodes) {
    cluster_.emplace(nodes, 1);
    ASSERT_TRUE(cluster_->Form());
    ASSERT_TRUE(cluster_->Writes(1, kSecond));
    world().RunFor(3 * kSecond);  // Each node stores its decided slot.
    leader_ = world().Leader();
    follower_ = cluster_->Except({leader_}).front();
    other_ = cluster_->Except({leader_}).back();
  }
  World& world() { return cluster_->world; }

  /// The leader gets no vote and no decided block, so it decides nothing.
  void LoseVotes() {
    world().LoseWhere([this](NodeId from, const replica::Outbound& sent) {
      return from != leader_ && (std::holds_alternative<paxos::Accepted>(sent.message) ||
                                 std::holds_alternative<paxos::Blocks>(sent.message));
    });
  }
  Pending Put(NodeId node) {
    const Request request{
        .client = 9, .sequence = 1, .first_open = 1, .key = "key", .value = "new"};
    auto answer = std::make_shared<std::optional<api::Answer>>();
    EXPECT_TRUE(world().Write(node, request, [answer](const api::Answer& got) { *answer = got; }));
    world().RunFor(kMoment);
    return answer;
  }
  Pending Get(NodeId node) {
    auto answer = std::make_shared<std::optional<api::Answer>>();
    EXPECT_TRUE(world().Read(node, "key", [answer](const api::Answer& got) { *answer = got; }));
    world().RunFor(3 * kMoment);
    return answer;
  }
  static std::string TextOf(const Pending& pending) {
    return !*pending                       ? "no answer"
           : (*pending)->code == Code::kOk ? "ok " + (*pending)->value
                                           : std::string(CodeName((*pending)->code));
  }

  std::optional<Scenario> cluster_;
  NodeId leader_ = 0;
  NodeId follower_ = 0;
  NodeId other_ = 0;
};

TEST_F(LeadersVoteTest, AFollowerAnswersBeforeItsLeaderKnowsTheDecision) {
  LoseVotes();
  EXPECT_EQ(TextOf(Put(follower_)), "ok ");
  EXPECT_LT(world().replica(leader_).acceptor().log().decided(), world().decided());
}

TEST_F(LeadersVoteTest, TwoOfFiveVotersDecideNothing) {
  Form(5);
  LoseVotes();
  EXPECT_EQ(TextOf(Put(follower_)), "no answer");
}

TEST_F(LeadersVoteTest, AFollowerWaitsForBothDisks) {
  for (const bool is_leader_slow : {true, false}) {
    Form(3);
    LoseVotes();
    world().SlowDisk(is_leader_slow ? leader_ : follower_, kMoment * 3 / 2, kSecond);
    const Pending put = Put(follower_);
    EXPECT_EQ(TextOf(put), "no answer");
    world().RunFor(kMoment);
    EXPECT_EQ(TextOf(put), "ok ");
    EXPECT_EQ(cluster_->Trouble(), "none");
  }
}

TEST_F(LeadersVoteTest, NoReadMissesAWriteThatOnlyAFollowerKnowsAsDecided) {
  for (const bool restarts : {false, true}) {
    Form(3);
    LoseVotes();
    ASSERT_EQ(TextOf(Put(follower_)), "ok ");
    if (restarts) {  // The follower forgets the decision.
      world().Kill(follower_);
      world().Start(follower_);
    }
    const std::vector<Pending> reads = {Get(leader_), Get(other_), Get(follower_)};
    world().LoseWhere(nullptr);
    world().RunFor(kSecond);
    for (const Pending& read : reads) {
      EXPECT_EQ(TextOf(read), "ok new");
    }
  }
}

TEST_F(LeadersVoteTest, ReadsContinueWhileNoFollowerGetsTheAnnouncedBlock) {
  world().LoseWhere([](NodeId, const replica::Outbound& sent) {
    return std::holds_alternative<paxos::Accept>(sent.message) ||
           std::holds_alternative<paxos::AcceptSync>(sent.message);
  });
  ASSERT_EQ(TextOf(Put(follower_)), "no answer");
  for (const NodeId node : {leader_, follower_, other_}) {
    EXPECT_EQ(TextOf(Get(node)), CodeName(Code::kNotFound)) << node;
  }
}

TEST_F(LeadersVoteTest, TheNextLeaderKeepsWhatAFollowerHasDecided) {
  world().LoseWhere([this](NodeId from, const replica::Outbound& sent) {
    return from == leader_
               ? sent.to == other_ && std::holds_alternative<paxos::Accept>(sent.message)
               : std::holds_alternative<paxos::Accepted>(sent.message);
  });
  ASSERT_EQ(TextOf(Put(follower_)), "ok ");
  world().Kill(follower_);
  world().Kill(leader_);
  world().LoseWhere(nullptr);
  world().Start(leader_);
  ASSERT_TRUE(cluster_->Writes(other_, 5 * kSecond));
  EXPECT_EQ(TextOf(Get(other_)), "ok new");
}

TEST_F(LeadersVoteTest, EveryFollowerLearnsOfAWriteOnceWritesPause) {
  Form(5);
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(cluster_->Writes(leader_, kSecond));
    const Slot slot = world().decided();
    const auto is_everywhere = [&] {
      return std::ranges::all_of(world().ids(),
                                 [&](NodeId id) { return world().machine(id).applied() >= slot; });
    };
    ASSERT_TRUE(world().RunUntil(is_everywhere, paxos::Timing{}.heartbeat / 2)) << i;
  }
}

}  // namespace
}  // namespace cairn::sim
