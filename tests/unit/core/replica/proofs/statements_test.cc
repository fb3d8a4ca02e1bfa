#include "core/replica/proofs/statements.h"

#include <gtest/gtest.h>

#include "core/chain/sha256.h"
#include "unit/core/replica/signing_leader.h"

namespace cairn::replica {
namespace {

class StatementsTest : public SigningLeader {
 protected:
  void SetUp() override {
    SigningLeader::SetUp();
    node_.Pass(10'000);
    head_ = {node_->heads().origin(), 3, Root(1)};
  }
  void Work() {
    node_->statements().RunJobs(
        {.history_root = [](Slot) { return Root(1); },
         .read_block = nullptr,
         .read_past = nullptr,
         .sign = [](const std::string& text) { return chain::Sign(SeedOf(1), text); }},
        [] { return false; });
    node_.Turns();
  }
  Statements::Id Begin() {
    const Statements::Id id = node_->statements().Begin(head_, all_).value();
    Work();
    return id;
  }
  /// Delivers the node's signature of an empty store at this revision. The true one is 1.
  void Reply(NodeId node, Statements::Id id, Revision revision) {
    chain::Statement statement{all_, revision};
    statement.question.revision = revision;
    const Hash digest = chain::Sha256(chain::EncodeStatement(statement));
    node_.Hear(node, StatementReply{id, digest,
                                    chain::Sign(SeedOf(node), chain::TextToSign(head_, digest))});
  }
  Status VerdictOf(Statements::Id id) {
    const auto result = node_->statements().TakeResult(id);
    return result ? result->status() : Status::Other("open");
  }

  chain::Head head_;
  const chain::Question all_{.kind = chain::Question::Kind::kEntries};
};

TEST_F(StatementsTest, ADifferingAnswerIsReportedEvenAfterTheProofIsComplete) {
  const Statements::Id id = Begin();
  EXPECT_EQ(VerdictOf(id).message(), "open");
  Reply(2, id, 1);
  EXPECT_TRUE(VerdictOf(id).ok());
  Reply(3, id, 7);
  EXPECT_TRUE(node_->statements().mismatches().contains(3));
  EXPECT_EQ(node_->statements().mismatch_count(), 1U);
}

TEST_F(StatementsTest, ANodeStopsOnlyIfTheMajorityContradictsIt) {
  Reply(2, Begin(), 7);
  node_.Pass(3 * kSecond);
  EXPECT_FALSE(node_->exit_reason());
  const Statements::Id id = Begin();
  Reply(2, id, 7);
  Reply(3, id, 7);
  EXPECT_EQ(VerdictOf(id).message(), "open");
  EXPECT_FALSE(node_->statements().mismatches().contains(1));
  node_.Pass(10'000);
  EXPECT_TRUE(node_.Exited(ExitReason::Kind::kWrongState));
}

TEST_F(StatementsTest, ADisputeIsCheckedWithTheOtherNodes) {
  for (const Slot size : {Slot{0}, Slot{99}, head_.size, head_.size}) {
    node_.Hear(2, AskStatement{0, size, head_.root, all_, /*is_disputed=*/true});
  }
  Work();
  const auto asked = node_.Said<AskStatement>(3);
  ASSERT_EQ(asked.size(), 1U);
  EXPECT_EQ(asked[0].size, head_.size);
  Reply(2, asked[0].id, 7);
  Reply(3, asked[0].id, 1);
  node_.Pass(3 * kSecond);
  EXPECT_FALSE(node_->exit_reason());
  EXPECT_TRUE(node_->statements().IsIdle());
}

class DisputeTest : public StatementsTest {
 protected:
  void SetUp() override {
    StatementsTest::SetUp();
    const Statements::Id id = Begin();
    Reply(2, id, 1);
    Reply(3, id, 7);
    EXPECT_TRUE(VerdictOf(id).ok());
    node_.Turns();
  }
  /// Waits for a repeated question to node 3, and answers it. Returns false if there is none.
  bool AnswerAgain(Revision revision) {
    node_.Forget();
    node_.Pass(10 * kSecond);
    const auto asked = node_.Said<AskStatement>(3);
    if (asked.empty()) {
      return false;
    }
    node_.Forget();
    Reply(3, asked.back().id, revision);
    node_.Turns();
    return true;
  }
};

TEST_F(DisputeTest, AnOutvotedPeerIsNotifiedUntilItAnswersLikeTheMajority) {
  ASSERT_TRUE(AnswerAgain(7));
  ASSERT_EQ(node_.Said<AskStatement>(3).size(), 1U);
  EXPECT_TRUE(node_.Said<AskStatement>(3)[0].is_disputed);
  EXPECT_FALSE(node_->statements().mismatches().at(3).is_repaired);
  ASSERT_TRUE(AnswerAgain(1));
  EXPECT_TRUE(node_->statements().mismatches().at(3).is_repaired);
  EXPECT_TRUE(node_.Said<AskStatement>(3).empty());
  EXPECT_FALSE(AnswerAgain(1));
  EXPECT_EQ(node_->statements().mismatch_count(), 1U);
}

TEST_F(DisputeTest, APeerThatNeverRebuildsIsAskedABoundedNumberOfTimes) {
  int answers = 0;
  while (answers < 100 && AnswerAgain(7)) {
    ++answers;
  }
  EXPECT_EQ(answers, 30);
}

TEST_F(StatementsTest, OnlyAMajoritySaysWhichNodeToStop) {
  const auto differ = [this](bool with_majority) {
    const Statements::Id id = Begin();
    Reply(2, id, 7);
    if (with_majority) {
      Reply(3, id, 1);
    }
    node_.Pass(3 * kSecond);
    EXPECT_EQ(VerdictOf(id).ok(), with_majority);
    return node_->statements().mismatches().at(2).message;
  };
  const std::string open = differ(/*with_majority=*/false);
  EXPECT_NE(open.find("either may be wrong"), std::string::npos) << open;
  EXPECT_EQ(open.find("stop"), std::string::npos) << open;
  const std::string decided = differ(/*with_majority=*/true);
  EXPECT_NE(decided.find("stop it"), std::string::npos) << decided;
  EXPECT_EQ(differ(/*with_majority=*/false), decided);
  EXPECT_EQ(node_->statements().mismatch_count(), 3U);
}

TEST_F(StatementsTest, SilentPeersAreAskedAgainUntilTheTimeout) {
  const Statements::Id id = Begin();
  node_.Pass(3 * kSecond);
  EXPECT_GT(node_.Said<AskStatement>(2).size(), 1U);
  EXPECT_EQ(VerdictOf(id).code(), Code::kUnavailable);
}

TEST_F(StatementsTest, ANodeWorksOnABoundedNumberOfStatements) {
  for (std::size_t i = 0; i < 2 * kMaxOpenStatements; ++i) {
    node_.Hear(2, AskStatement{i, head_.size, head_.root, all_});
    EXPECT_EQ(node_->statements().Begin(head_, all_).has_value(), i < kMaxOpenStatements);
  }
  Work();
  EXPECT_EQ(node_.Said<StatementReply>(2).size(), kMaxOpenStatements);
}

}  // namespace
}  // namespace cairn::replica
