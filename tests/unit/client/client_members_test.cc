// A client whose cluster file is older than the table of members.

#include <gtest/gtest.h>

#include "config/members_file.h"
#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

/// The file has nodes 1 and 2. Nodes 3 and 4 have come since.
class ClientMembersTest : public ::testing::Test {
 protected:
  ClientMembersTest() {
    file_.nodes.resize(2);
    SetTable(20, {1, 2, 3, 4});
    for (auto& [id, node] : fake_.nodes) {
      node.answer = [this, at = id](const api::CallBody& call) -> api::ReplyBody {
        if (std::holds_alternative<api::StatusCall>(call)) {
          return report_;
        }
        return report_.members.table.Find(at) != nullptr
                   ? FakeCluster::Ok(30, "", 0)
                   : FakeCluster::Failed(Code::kUnavailable, "this node was removed");
      };
    }
  }

  void SetTable(Slot slot, const std::vector<NodeId>& ids) {
    Members& table = report_.members.table;
    table = {.changed_slot = slot};
    for (const NodeId id : ids) {
      table.entries.push_back(config::ToMember(*fake_.cluster.Find(id)));
    }
    fake_.members_at = slot;
  }
  static std::vector<NodeId> IdsOf(const std::vector<NodeReport>& reports) {
    std::vector<NodeId> ids;
    for (const NodeReport& node : reports) {
      if (node.report) {
        ids.push_back(node.node);
      }
    }
    return ids;
  }

  FakeCluster fake_{4};
  config::Cluster file_ = fake_.cluster;
  api::StatusReport report_;
};

TEST_F(ClientMembersTest, OneOperationThatSucceedsAsksForNoTable) {
  Client client(file_, {}, fake_.MakeEnvironment());
  EXPECT_TRUE(client.Put("k", "v").ok());
  EXPECT_EQ(fake_.order.size(), 1U);
}

TEST_F(ClientMembersTest, ARunningClientOutlivesAllNodesOfItsFile) {
  Client client(file_, {}, fake_.MakeEnvironment());
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(client.Put("k", "v").ok());
  }
  EXPECT_EQ(fake_.order.size(), 6U) << "the table is asked for once";
  SetTable(25, {3, 4});
  fake_.nodes[1].up = fake_.nodes[2].up = false;
  EXPECT_GE(client.Put("k", "v").node, 3U);
  EXPECT_TRUE(client.Run({{Op::kPut, "k", "v"}}).at(0).ok());
  EXPECT_EQ(client.loop().view.members.value().table.changed_slot, 25U);
}

TEST_F(ClientMembersTest, ARemovedNodeLeadsToTheMembers) {
  SetTable(25, {3, 4});
  Client single(file_, {}, fake_.MakeEnvironment());
  EXPECT_GE(single.Put("k", "v").node, 3U);
  Client batch(file_, {}, fake_.MakeEnvironment());
  EXPECT_GE(batch.Run({{Op::kPut, "k", "v"}}).at(0).node, 3U);
}

TEST_F(ClientMembersTest, TheStatusIsThatOfTheMembers) {
  SetTable(25, {2, 4});
  Client client(file_, {}, fake_.MakeEnvironment());
  EXPECT_FALSE(client.CheckNode(4).ok());
  EXPECT_TRUE(client.FindNode(4).ok());
  EXPECT_EQ(client.FindNode(3).message(), "there is no node 3; the cluster has nodes 2 and 4");
  EXPECT_EQ(IdsOf(client.StatusOfAll()), (std::vector<NodeId>{2, 4}));
  EXPECT_EQ(IdsOf(client.StatusOfAll(true)), (std::vector<NodeId>{1, 2, 4}));
  SetTable(20, {1});
  client.LearnMembers();
  EXPECT_EQ(client.nodes().size(), 2U) << "an older table is ignored";
}

TEST_F(ClientMembersTest, TheFileOfACopyNeverLeadsToTheOriginal) {
  file_.nodes[1].client_port = 6002;
  Client client(file_, {}, fake_.MakeEnvironment());
  EXPECT_EQ(IdsOf(client.StatusOfAll()), (std::vector<NodeId>{1, 3, 4}));
  EXPECT_FALSE(client.link(2).TryOtherAddress());
}

TEST_F(ClientMembersTest, ANodeThatHasMovedIsFoundAtTheAddressOfTheTable) {
  file_.nodes[1].client_port = 6002;
  report_.members.table.former.push_back({config::ToMember(file_.nodes[1]), 20, false});
  Client client(file_, {}, fake_.MakeEnvironment());
  EXPECT_EQ(IdsOf(client.StatusOfAll()), (std::vector<NodeId>{1, 2, 3, 4}));
  EXPECT_EQ(client.link(2).address().client_port, 5002);
}

TEST_F(ClientMembersTest, TheAddressOfTheFileStaysWhileItWorks) {
  report_.members.table.entries[0].added_slot = 20;
  report_.members.table.entries[0].address.client_port = 6001;
  Client client(file_, {.preferred = 1, .only_preferred = true}, fake_.MakeEnvironment());
  client.LearnMembers();
  EXPECT_TRUE(client.Put("k", "v").ok());
  EXPECT_EQ(client.link(1).address().client_port, 5001);
  fake_.nodes[1].up = false;
  EXPECT_FALSE(client.Get("k").ok());
  fake_.nodes[1].up = true;
  EXPECT_TRUE(client.Put("k", "v").ok()) << "the two addresses take turns";
}

TEST_F(ClientMembersTest, ATableLeadsToNoLinkThatTheFileForbids) {
  report_.members.table.entries[3].address.host = "db4.example.org";
  Client client(file_, {}, fake_.MakeEnvironment());
  EXPECT_TRUE(client.FindNode(3).ok());
  EXPECT_FALSE(client.FindNode(4).ok());
}

TEST_F(ClientMembersTest, ALaterClientOfOneEnvironmentBeginsWithTheTable) {
  const Environment real = RealEnvironment(file_);
  Environment environment = fake_.MakeEnvironment();
  environment.keep_members = real.keep_members;
  environment.recall_members = real.recall_members;
  Client(file_, {}, environment).LearnMembers();
  EXPECT_EQ(Client(file_, {}, environment).nodes().size(), 4U);
}

TEST_F(ClientMembersTest, ARefusalOfAChangeIsFinal) {
  fake_.SetAnswers([](const api::CallBody&) {
    return api::Answer{.code = Code::kUnavailable,
                       .message = "another change is open",
                       .value = {},
                       .refusal = api::ChangeRefusal::kChangeInProgress};
  });
  Client client(file_, {}, fake_.MakeEnvironment());
  const OperationResult result = client.Manage({.kind = api::ManageCall::Kind::kRemove, .node = 2});
  EXPECT_EQ(result.message, "another change is open");
  EXPECT_EQ(fake_.order.size(), 1U);
}

}  // namespace
}  // namespace cairn::client
