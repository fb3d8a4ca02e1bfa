#include "health/summary.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "unit/health/reports.h"

namespace cairn::health {
namespace {

TEST(SummaryTest, SaysInWordsThatThereIsNoMajority) {
  const Summary summary = Summarize({Report(1, api::NodeRole::kCandidate, 9, 0, false),
                                     Report(2, api::NodeRole::kFollower, 9, 0, false), Silent(3),
                                     Silent(4), Silent(5)});
  EXPECT_EQ(summary.leader, 0U);
  EXPECT_FALSE(summary.quorum);
  EXPECT_EQ(summary.words,
            "no majority: 2 of 5 nodes answer; 3 are needed; no answer from nodes 3, 4 and 5");
}

TEST(SummaryTest, NamesTheClusterVersionAndTheNextStep) {
  std::vector<client::NodeReport> reports = {Report(1, api::NodeRole::kLeader, 9, 1, true),
                                             Report(2, api::NodeRole::kFollower, 9, 1, true)};
  api::ReplicaStatus& first = reports[0].report->replica;
  api::ReplicaStatus& second = reports[1].report->replica;
  first.applied = second.applied = 9;
  EXPECT_EQ(Summarize({Silent(1)}).version_words, "");
  EXPECT_EQ(Summarize(reports).version_words, "cluster version 1");
  first.speaks = kSecondVersion;
  EXPECT_EQ(Summarize(reports).version_words, "cluster version 1; only node 1 can run 2 so far");
  second.speaks = kSecondVersion;
  EXPECT_EQ(Summarize(reports).version_words,
            "cluster version 1; all 2 nodes can run 2: cairn upgrade");
  first.version = kSecondVersion;
  second.speaks = kFirstVersion;
  EXPECT_EQ(Summarize(reports).version_words, "cluster version 2");
  EXPECT_TRUE(Summarize(reports).warnings.at(0).starts_with("TOO OLD: the release of node 2"));
  first.version = kFourthVersion;
  first.speaks = second.speaks = kFifthVersion;
  EXPECT_EQ(Summarize(reports).version_words,
            "cluster version 4; all 2 nodes can run 5: cairn upgrade");
  first.version = kFifthVersion;
  EXPECT_EQ(Summarize(reports).version_words, "cluster version 5");
}

TEST(SummaryTest, SaysThatNoNodeAnswers) {
  EXPECT_EQ(Summarize({Silent(1), Silent(2), Silent(3)}).words,
            "no majority: 0 of 3 nodes answer; 2 are needed");
}

TEST(SummaryTest, DistinguishesNodesOfAnotherClusterFromSilentOnes) {
  const auto foreign = [](NodeId node) {
    return client::NodeReport{node, std::nullopt, "another cluster", Code::kUsage};
  };
  const std::string label = "; from another cluster, or rejecting this client: ";
  EXPECT_EQ(Summarize({foreign(1), foreign(2), foreign(3)}).words,
            "no node reports its status" + label + "nodes 1, 2 and 3");
  EXPECT_EQ(Summarize({foreign(1), Silent(2)}).words,
            "no node reports its status; no answer from node 2" + label + "node 1");
  EXPECT_EQ(Summarize({Report(1, api::NodeRole::kLeader, 9, 1, true),
                       Report(2, api::NodeRole::kFollower, 9, 1, true), foreign(3)})
                .words,
            "node 1 leads; 2 of 3 nodes answer" + label + "node 3");
}

TEST(SummaryTest, NamesANodeThatAnswersAndThatTheOthersDoNotHeed) {
  std::vector<client::NodeReport> reports = {Report(1, api::NodeRole::kFollower, 9, 0, false),
                                             Report(2, api::NodeRole::kLeader, 9, 2, true),
                                             Report(3, api::NodeRole::kFollower, 9, 2, true)};
  reports[1].report->links = {{1, api::LinkState::kReplaced}, {3, api::LinkState::kUp}};
  EXPECT_EQ(Summarize(reports).words,
            "node 2 leads; 3 of 3 nodes answer; from an old cluster or disk, and ignored by the "
            "others: node 1");
}

TEST(SummaryTest, BelievesTheLeaderMoreThanItsFollowers) {
  const Summary summary = Summarize({Report(1, api::NodeRole::kFollower, 9, 0, false),
                                     Report(2, api::NodeRole::kFollower, 9, 1, true),
                                     Report(3, api::NodeRole::kFollower, 9, 1, true)});
  EXPECT_FALSE(summary.quorum);
}

TEST(SummaryTest, KnowsALeaderThatOnlyItsFollowersCanReach) {
  const Summary summary = Summarize({Silent(1), Report(2, api::NodeRole::kFollower, 9, 1, true),
                                     Report(3, api::NodeRole::kFollower, 9, 1, true)});
  EXPECT_EQ(summary.leader, 1U);
  EXPECT_TRUE(summary.quorum);
}

TEST(SummaryTest, OnlyTheLeaderAndAMajorityTogetherConfirmIt) {
  const client::NodeReport leader = Report(1, api::NodeRole::kLeader, 9, 1, true);
  const auto follower = [](NodeId node) {
    return Report(node, api::NodeRole::kFollower, 9, 1, true);
  };
  EXPECT_TRUE(Summarize({leader, follower(2), Silent(3)}).roll.is_leader_confirmed);
  EXPECT_FALSE(Summarize({leader, Silent(2), Silent(3)}).roll.is_leader_confirmed);
  EXPECT_FALSE(Summarize({Silent(1), follower(2), follower(3)}).roll.is_leader_confirmed);
}

TEST(SummaryTest, TheHighestBallotLeads) {
  client::NodeReport newer = Report(2, api::NodeRole::kLeader, 9, 2, true);
  newer.report->replica.ballot.round = 4;
  EXPECT_EQ(Summarize({Report(1, api::NodeRole::kLeader, 9, 1, true), newer}).leader, 2U);
}

TEST(SummaryTest, SaysThatTheClusterIsForming) {
  client::NodeReport one = Report(1, api::NodeRole::kForming, 0, 0, false);
  one.report->replica.ballot = {};
  EXPECT_EQ(Summarize({one, Silent(2)}).words,
            "no blocks found; if the cluster is forming, it needs all of its nodes to be up: "
            "1 of 2 nodes answer; no answer from node 2");
}

TEST(SummaryTest, NamesTheWayOutWhenAMajorityHasForgotten) {
  std::vector<client::NodeReport> reports = {Report(1, api::NodeRole::kLearner, 9, 0, false),
                                             Report(2, api::NodeRole::kLearner, 9, 0, false),
                                             Report(3, api::NodeRole::kLearner, 9, 0, false),
                                             Report(4, api::NodeRole::kFollower, 9, 0, false),
                                             Report(5, api::NodeRole::kCandidate, 9, 0, false)};
  EXPECT_EQ(Summarize(reports).words,
            "no majority that knows the chain: nodes 1, 2 and 3 have lost their data and can't "
            "vote; 2 others answer, 3 are needed. If none of their older directories can be found, "
            "an operator must step in: stop all nodes and run `cairn recover` on the "
            "directories of nodes 4 and 5");
  reports = {Report(1, api::NodeRole::kLearner, 9, 0, false),
             Report(2, api::NodeRole::kFollower, 9, 0, false), Silent(3)};
  EXPECT_EQ(Summarize(reports).words,
            "no majority that knows the chain: node 1 has lost its data and can't vote; 1 "
            "other answers, 2 are needed; no answer from node 3");
}

TEST(SummaryTest, BelievesAVoterMoreThanALearnerAboutTheLackOfALeader) {
  client::NodeReport learner = Report(1, api::NodeRole::kLearner, 9, 0, false);
  learner.report->replica.words = "learns";
  client::NodeReport voter = Report(2, api::NodeRole::kFollower, 9, 0, false);
  voter.report->replica.words = "hears none";
  voter.report->replica.ballot = {};
  EXPECT_EQ(Summarize({learner, voter, Report(3, api::NodeRole::kFollower, 9, 0, false)}).words,
            "no leader, though 3 of 3 nodes answer");
  client::NodeReport other = Report(3, api::NodeRole::kFollower, 9, 0, false);
  other.report->replica.ballot = {};
  EXPECT_EQ(Summarize({learner, voter, other}).words,
            "no leader, though 3 of 3 nodes answer; node 2 reports: hears none");
}

TEST(SummaryTest, IsLoudAboutTwoDecidedBlocksAtOneSlot) {
  client::NodeReport other = Report(2, api::NodeRole::kFollower, 9, 1, true);
  other.report->replica.tip_hash.bytes.fill(0xEE);
  Summary summary = Summarize({Report(1, api::NodeRole::kLeader, 9, 1, true), other});
  ASSERT_EQ(summary.warnings.size(), 1U);
  EXPECT_EQ(summary.warnings[0].find("DISAGREEMENT: nodes 1 and 2 both say that slot 9"), 0U);
  EXPECT_EQ(summary.problem.code(), Code::kIntegrity);
  other.report->replica.decided = 8;
  summary = Summarize({Report(1, api::NodeRole::kLeader, 9, 1, true), other});
  ASSERT_EQ(summary.warnings.size(), 1U);
  EXPECT_EQ(summary.warnings[0].find("DIFFERENT TIPS: nodes 1 and 2"), 0U);
  EXPECT_TRUE(summary.problem.ok());
}

TEST(SummaryTest, FailsForTheCodeOfADivergenceAndNotForTheTextOfANote) {
  client::NodeReport leader = Report(1, api::NodeRole::kLeader, 9, 1, true);
  leader.report->notes.emplace_back("THE STATES DIFFER");
  leader.report->differed = 5;
  EXPECT_TRUE(Summarize({leader}).problem.ok());
  leader.report->AddNote(api::NoteCode::kDivergence, "any text");
  EXPECT_EQ(Summarize({leader}).problem.code(), Code::kIntegrity);
}

TEST(SummaryTest, TheClusterIsKnownByItsBlockOneUnlessTwoNodesDisagree) {
  Hash block_1;
  block_1.bytes.fill(0xab);
  std::vector<client::NodeReport> reports = {Report(1, api::NodeRole::kLeader, 9, 1, true),
                                             Report(2, api::NodeRole::kFollower, 9, 1, true),
                                             Silent(3)};
  EXPECT_EQ(Summarize(reports).formed, std::nullopt);
  reports[1].report->formed = block_1;
  EXPECT_EQ(Summarize(reports).formed, block_1);
  EXPECT_TRUE(Summarize(reports).warnings.empty());
  reports[0].report->formed = Hash{};
  const Summary two = Summarize(reports);
  EXPECT_EQ(two.formed, std::nullopt);
  EXPECT_EQ(two.problem.code(), Code::kIntegrity);
  ASSERT_EQ(two.warnings.size(), 1U);
  EXPECT_TRUE(Contains(two.warnings[0], "TWO CLUSTERS: what answers as node 1 "))
      << two.warnings[0];
}

TEST(SummaryTest, AnEmptyNodeBesideAChainIsNoNewCluster) {
  const std::string words = Summarize({Report(1, api::NodeRole::kForming, 0, 0, false),
                                       Report(2, api::NodeRole::kFollower, 7, 0, false)})
                                .words;
  EXPECT_EQ(words.find("forming"), std::string::npos) << words;
}

}  // namespace
}  // namespace cairn::health
