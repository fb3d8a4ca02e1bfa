#include <gtest/gtest.h>

#include <fstream>

#include "cli/admin/admin_commands.h"
#include "tests/unit/base/common/contains.h"
#include "unit/cli/command_fixture.h"
#include "unit/client/fake_members.h"

namespace cairn::cli {
namespace {

class MemberVerbsTest : public CommandFixture {
 protected:
  int Cairn(std::vector<std::string> words) {
    words.insert(words.end(), {"--config", File()});
    return Run(words);
  }
  /// The table gets node 4, which the file lacks.
  void AddFourth(MemberRole role) {
    cluster_.table.entries.push_back({4, role, 0, 900, client::FakeMembers::AddressOf(4)});
    cluster_.table.changed_slot = 900;
  }

  client::FakeMembers cluster_{&fake_};
};

TEST_F(MemberVerbsTest, TheListShowsEachMemberAndWhatTheClusterBears) {
  AddFourth(MemberRole::kJoining);
  cluster_.behind = {2};
  ASSERT_EQ(Cairn({"member", "list"}), 0) << err_;
  const std::string version = std::to_string(kNewestVersion);
  EXPECT_EQ(out_,
            "node  role     address         peer port  version  behind  state\n"
            "1     voter    127.0.0.1:5001  5101       " +
                version +
                "        0       leads\n"
                "2     voter    127.0.0.1:5002  5102       " +
                version +
                "        990     connected\n"
                "3     voter    127.0.0.1:5003  5103       " +
                version +
                "        0       connected\n"
                "4     joining  127.0.0.1:5004  5104       -        -       not connected\n"
                "3 voters tolerate 1 failure\n");

  fake_.nodes[3].up = false;
  ASSERT_EQ(Cairn({"member", "list"}), 0) << err_;
  EXPECT_TRUE(out_.ends_with("without node 3, 2 of 3 voters tolerate no further failure\n"))
      << out_;
  ASSERT_EQ(Cairn({"member", "list", "--json"}), 0) << err_;
  const text::Json json = text::Json::parse(out_);
  EXPECT_EQ(json["bears"], 0);
  EXPECT_EQ(json["members"][3]["role"], "joining");
  EXPECT_EQ(json["members"][3]["peer_port"], 5104);
}

TEST_F(MemberVerbsTest, WithoutAMajorityTheListShowsWhatIsKnown) {
  fake_.nodes[2].up = fake_.nodes[3].up = cluster_.quorum = false;
  EXPECT_EQ(Cairn({"member", "list"}), 4);
  EXPECT_TRUE(out_.ends_with("without nodes 2 and 3, 1 of 3 voters is not a majority\n")) << out_;
}

TEST_F(MemberVerbsTest, TheListAsAFileHasTheKeyAndTheMembersThatTheOldOneLacks) {
  AddFourth(MemberRole::kLearner);
  ASSERT_EQ(Cairn({"member", "list", "--toml"}), 0) << err_;
  EXPECT_TRUE(Contains(out_, "key = \"cairn/fake\"\n")) << out_;
  EXPECT_TRUE(Contains(out_, "id = 4\nhost = \"127.0.0.1\"\nclient_port = 5004\n")) << out_;
}

TEST_F(MemberVerbsTest, StatusCountsOnlyVoters) {
  AddFourth(MemberRole::kLearner);
  fake_.nodes[4].up = true;
  fake_.nodes[2].up = fake_.nodes[3].up = cluster_.quorum = false;
  EXPECT_EQ(Cairn({"status"}), 4);
  EXPECT_TRUE(Contains(out_,
                       "no majority: 1 of 3 voters answer; 2 are needed; no answer from nodes 2 "
                       "and 3; node 4 is a learner\n"))
      << out_;
}

TEST_F(MemberVerbsTest, ARemovalEndsWithWhatTheClusterBearsAndStatusNamesTheNode) {
  ASSERT_EQ(Cairn({"member", "remove", "3"}), 0) << err_;
  EXPECT_EQ(out_, "node 3 may be switched off; 2 voters tolerate no failure\n");
  ASSERT_EQ(Cairn({"status"}), 0) << err_;
  EXPECT_TRUE(
      Contains(out_,
               "2 of 2 nodes answer\nnode 3 is running, but was removed at slot 1,001: it may be "
               "switched off\n"))
      << out_;
  ASSERT_EQ(Cairn({"status", "--json"}), 0) << err_;
  EXPECT_EQ(text::Json::parse(out_)["nodes"].size(), 2U);
  EXPECT_EQ(text::Json::parse(out_)["others"][0]["id"], 3);
}

TEST_F(MemberVerbsTest, AnAdditionNeedsAnIdAnEntryAndTheClusterKey) {
  EXPECT_EQ(Cairn({"member", "add", "10"}), 2);
  EXPECT_TRUE(Contains(err_, "a cluster has at most 9 nodes")) << err_;
  EXPECT_EQ(Cairn({"member", "add", "4"}), 2);
  EXPECT_TRUE(Contains(err_, "write a [[node]] table with id = 4 into " + File())) << err_;
  std::ofstream(File(), std::ios::app)
      << "[[node]]\nid = 4\nhost = \"127.0.0.1\"\nclient_port = 5004\npeer_port = 5104\n";
  EXPECT_EQ(Cairn({"member", "add", "4"}), 2);
  EXPECT_TRUE(Contains(err_, "write key = \"cairn/fake\" below [cluster]")) << err_;
  EXPECT_TRUE(cluster_.orders.empty());
}

TEST_F(MemberVerbsTest, AMemberThatTheFileLacksCanBeNamed) {
  AddFourth(MemberRole::kLearner);
  fake_.nodes[4].up = true;
  ASSERT_EQ(Cairn({"get", "k", "--stale", "--node", "4"}), 0) << err_;
  EXPECT_EQ(fake_.order.back(), 4U);
  ASSERT_EQ(Cairn({"member", "promote", "4"}), 0) << err_;
  EXPECT_EQ(out_, "node 4 votes; 4 voters tolerate 1 failure\n");
}

}  // namespace
}  // namespace cairn::cli
