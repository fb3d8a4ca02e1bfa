#include "node/peer_plan.h"

#include <gtest/gtest.h>

#include "config/members_file.h"

namespace cairn::node {
namespace {

/// Node 1 of three voters, whose file agrees with the table at first.
class PeerPlanTest : public ::testing::Test {
 protected:
  PeerPlanTest() {
    for (NodeId id = 1; id <= 3; ++id) {
      file_.nodes.push_back(
          {.id = id, .host = "old", .client_port = 5000, .peer_port = 5100, .key = Key(id)});
      table_.entries.push_back(config::ToMember(file_.nodes.back()));
      table_.entries.back().incarnation = 100 + id;
    }
    table_.changed_slot = 1;
  }
  static keys::PublicKey Key(NodeId number) {
    keys::PublicKey key;
    key.bytes.fill(static_cast<std::uint8_t>(number));
    return key;
  }
  static net::PeerAddress Way(NodeId id, const std::string& host, NodeId key) {
    return {id, host, 5100, Key(key)};
  }
  /// `more`: contacts beside the other members.
  PeerPlan Plan(Incarnation incarnation = 101, const std::vector<Member>& more = {}) {
    replica::Contacts contacts{1, table_, {table_.entries.begin() + 1, table_.entries.end()}};
    contacts.peers.insert(contacts.peers.end(), more.begin(), more.end());
    contacts.updated = updated_;
    return PlanPeers(contacts, file_, 1, incarnation);
  }
  Member RemoveNode3() {
    table_.former.push_back({table_.entries.back(), 9, true});
    table_.entries.pop_back();
    table_.changed_slot = table_.voters_changed_slot = 9;
    return table_.former.back().member;
  }
  std::string Differences() {
    std::string all;
    for (const std::string& sentence : DescribeFileDifferences(table_, file_, 1)) {
      all += sentence.substr(0, sentence.find(':')) + "|";
    }
    return all;
  }

  config::Cluster file_;
  Members table_;
  std::vector<Member> updated_;
};

TEST_F(PeerPlanTest, OnlyTheFileCountsForANodeThatNoCommandHasTouched) {
  file_.nodes[1].host = "proxy";
  file_.nodes[2].key = Key(7);
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "proxy", 2), Way(3, "old", 7)}));
  EXPECT_FALSE(CollectNodeKeys(table_, file_).contains(Key(3)));
  file_.nodes.pop_back();
  EXPECT_EQ(Plan().peers.back(), Way(3, "old", 3));
}

TEST_F(PeerPlanTest, TheAddressThatACommandHasRecordedComesBeforeTheFiles) {
  file_.cluster_key = "cairn/key";
  table_.entries[1].added_slot = 1;
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "old", 2), Way(3, "old", 3)}));
  EXPECT_EQ(Differences(), "");
  file_.nodes[1].host = "new";
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "old", 2), Way(3, "old", 3), Way(2, "new", 2)}));
}

TEST_F(PeerPlanTest, AnUndecidedUpdateComesLastAndOnce) {
  updated_ = {table_.entries[1]};
  updated_[0].address.host = "new";
  updated_[0].address.key = Key(7).bytes;
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "old", 2), Way(3, "old", 3), Way(2, "new", 7)}));
  EXPECT_FALSE(CollectNodeKeys(table_, file_).contains(Key(7))) << "it is no admin yet";
  updated_[0].address.key = {};
  EXPECT_EQ(Plan().peers.back(), Way(2, "new", 2));
  file_.nodes[1].host = "new";
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "new", 2), Way(3, "old", 3)}));
}

TEST_F(PeerPlanTest, AKeyOfTheFileIsAdmittedUntilTheTableRetiresIt) {
  table_.entries[1].added_slot = 1;
  table_.entries[1].address.key = Key(7).bytes;
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "old", 7), Way(3, "old", 3), Way(2, "old", 2)}));
  EXPECT_TRUE(CollectNodeKeys(table_, file_).contains(Key(2)));
  table_.former.push_back({config::ToMember(file_.nodes[1]), 9, false});
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "old", 7), Way(3, "old", 3)}));
  EXPECT_EQ(CollectNodeKeys(table_, file_),
            (std::map<keys::PublicKey, NodeId>{{Key(1), 1}, {Key(3), 3}, {Key(7), 2}}));
}

TEST_F(PeerPlanTest, AnEntryWithoutAKeyTakesTheFiles) {
  table_.entries[2].address.key = {};
  EXPECT_EQ(Plan().peers, (std::vector{Way(2, "old", 2), Way(3, "old", 3)}));
  EXPECT_EQ(Differences(), "the chain has no key of node 3|");
}

TEST_F(PeerPlanTest, ARemovedVoterIsAPeerUntilTheChangeIsDone) {
  const Member removed = RemoveNode3();
  table_.change_pending = true;
  EXPECT_EQ(Plan(101, {removed}).peers, (std::vector{Way(2, "old", 2), Way(3, "old", 3)}));
  EXPECT_TRUE(Plan(101, {removed}).former.empty());
  table_.change_pending = false;
  const PeerPlan done = Plan();
  EXPECT_EQ(done.peers, std::vector{Way(2, "old", 2)});
  ASSERT_EQ(done.former.size(), 1U);
  EXPECT_EQ(done.former[0].address, Way(3, "old", 3));
  EXPECT_EQ(done.former[0].incarnation, 103U);
  EXPECT_EQ(done.former[0].until, 9U);
  EXPECT_FALSE(CollectNodeKeys(table_, file_).contains(Key(3)));
}

TEST_F(PeerPlanTest, ANodeThatCatchesUpKeepsTheNodesOfItsFile) {
  const Member removed = RemoveNode3();
  const PeerPlan plan = Plan(999, {removed});
  EXPECT_EQ(plan.peers, (std::vector{Way(2, "old", 2), Way(3, "old", 3)}));
  EXPECT_TRUE(plan.former.empty());
  EXPECT_EQ(Plan(999).peers.back(), (net::PeerAddress{3, "", 0, Key(3)})) << "it may be a guest";
}

TEST_F(PeerPlanTest, ANodeThatOnlyTheFileNamesIsAdmittedAndNotDialled) {
  table_.entries.pop_back();
  EXPECT_EQ(Plan().peers, (std::vector<net::PeerAddress>{Way(2, "old", 2), {3, "", 0, Key(3)}}));
  EXPECT_EQ(Differences(), "node 3 is in the cluster file, but is not a member|");
}

TEST_F(PeerPlanTest, AFileWithOtherNodesThanTheFoundersNeedsTheClusterKey) {
  RemoveNode3();
  EXPECT_EQ(Differences().find("cluster key"), std::string::npos);
  file_.nodes.pop_back();
  EXPECT_TRUE(Differences().starts_with("the cluster file had no cluster key")) << Differences();
  file_.cluster_key = "cairn/key";
  EXPECT_EQ(Differences(), "");
}

TEST_F(PeerPlanTest, EachDifferenceIsASentence) {
  RemoveNode3();
  file_.cluster_key = "cairn/key";
  file_.nodes[0].host = "new";
  file_.nodes.erase(file_.nodes.begin() + 1);
  EXPECT_EQ(Differences(),
            "node 1 runs at new (client_port 5000, peer_port 5100), and the chain knows it at old "
            "(client_port 5000, peer_port 5100)|the cluster file names no majority of the voters, "
            "so this node may not find them after a disk loss|");
  table_.changed_slot = 0;
  EXPECT_EQ(Differences(), "") << "the chain has no table";
}

}  // namespace
}  // namespace cairn::node
