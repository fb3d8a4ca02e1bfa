// What a replica does while a write that only appends is being committed (R6).

#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

/// Runs a turn as the driver does while a commit is in progress.
void TurnDuringCommit(OneNode* node) {
  Effects effects = node->TakeEffects();
  EXPECT_FALSE(effects.write.needed);
  EXPECT_TRUE(effects.after_sync.empty());
  (*node)->Apply(&effects);
  node->said.insert(node->said.end(), effects.after_apply.begin(), effects.after_apply.end());
  node->answers.insert(node->answers.end(), effects.answers.begin(), effects.answers.end());
}

/// A follower with block 2 on its disk, and block 3 being committed.
class CommittingFollowerTest : public ::testing::Test {
 protected:
  CommittingFollowerTest() {
    node_.Hear(3, paxos::Accept{ballot_, 1, chain_[2]});
    node_.Turns();
    node_.Hear(3, paxos::Accept{ballot_, 1, chain_[3]});
    node_.Forget();
    batch_ = node_.TakeEffects();
  }

  OneNode node_;
  const Ballot ballot_ = node_.Follow(3);
  const std::vector<BlockPtr> chain_ = paxos::Chain(4);
  Effects batch_;
};

TEST_F(CommittingFollowerTest, AppliesOnlyTheDecidedBlocksThatAreDurableHere) {
  ASSERT_TRUE(batch_.write.only_appends);
  node_.Hear(3, paxos::Accept{ballot_, 4, chain_[4]});
  TurnDuringCommit(&node_);
  EXPECT_EQ(node_.Decided(), 4U);
  EXPECT_EQ(node_.machine().applied(), 2U);
  EXPECT_EQ(node_->DecidedOnDisk(), 2U);
  EXPECT_FALSE(node_->HasWork());
  node_.Remember(batch_);
  EXPECT_EQ(node_.machine().applied(), 3U);
}

TEST_F(CommittingFollowerTest, AcknowledgesEachBlockAfterItsOwnBatch) {
  node_.Hear(3, paxos::Accept{ballot_, 1, chain_[4]});
  TurnDuringCommit(&node_);
  EXPECT_TRUE(node_.Said<paxos::Accepted>().empty());
  node_.Remember(batch_);
  ASSERT_EQ(node_.Said<paxos::Accepted>().size(), 1U);
  EXPECT_EQ(node_.Said<paxos::Accepted>().back().tip, 3U);
  node_.Turns();
  EXPECT_EQ(node_.Said<paxos::Accepted>().back().tip, 4U);
}

TEST_F(CommittingFollowerTest, ConfirmsReads) {
  node_.Hear(3, paxos::Probe{ballot_, 7, {}});
  TurnDuringCommit(&node_);
  EXPECT_EQ(node_.Said<paxos::ProbeAck>(3).size(), 1U);
}

TEST_F(CommittingFollowerTest, APromiseWaitsForThisBatchAndThenForItsOwn) {
  node_.Hear(2, paxos::Prepare{BallotOf(9, 2), 1, ballot_, 1});
  EXPECT_TRUE(node_->AwaitsCommit());
  node_->OnDurable(&batch_);
  EXPECT_TRUE(batch_.after_sync.empty());
  Effects next = node_.TakeEffects();
  EXPECT_FALSE(next.write.only_appends);
  EXPECT_TRUE(node_.Said<paxos::Promise>().empty());
  node_.Remember(next);
  EXPECT_EQ(node_.Said<paxos::Promise>(2).size(), 1U);
}

TEST_F(CommittingFollowerTest, TakesNoMoreEventsWhenAFullBlockWaitsForTheDisk) {
  EXPECT_FALSE(node_->AwaitsCommit());
  node_.Hear(3,
             paxos::Accept{ballot_, 1, paxos::Child(chain_[3], std::string(kMaxBlockBytes, 'v'))});
  EXPECT_TRUE(node_->AwaitsCommit());
}

TEST_F(CommittingFollowerTest, TakesNoMoreEventsWhenItsDiskStalls) {
  node_->Advance(node_.now() + paxos::Timing().stall, 0);
  EXPECT_TRUE(node_->AwaitsCommit());
}

TEST(CommittingLeaderTest, AnswersReadsButNotTheWriteThatIsNotDurableHere) {
  OneNode node;
  const Ballot ballot = node.Lead();
  node->Submit(1, PutOf(7, 1));
  Effects batch = node.TakeEffects();
  node.Hear(2, paxos::Accepted{ballot, node.Tip()});
  node.Hear(3, paxos::Accepted{ballot, node.Tip()});
  node->Read(2, "key");
  TurnDuringCommit(&node);
  node.Hear(2, paxos::ProbeAck{ballot, node.Said<paxos::Probe>().back().number});
  TurnDuringCommit(&node);
  ASSERT_EQ(node.answers.size(), 1U);
  EXPECT_EQ(node.answers[0].token, 2U);
  node.Remember(batch);
  ASSERT_EQ(node.answers.size(), 2U);
  EXPECT_EQ(node.answers[1].answer.code, Code::kOk);
}

}  // namespace
}  // namespace cairn::replica
