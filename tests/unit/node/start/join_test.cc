#include "node/start/join.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>

#include "config/members_file.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/node/fixture.h"
#include "unit/client/fake_cluster.h"

namespace cairn::start {
namespace {

/// Node 3 wants to join. Nodes 1 and 2 run, and node 1 has formed the cluster alone.
class AskForFoundingTest : public ::testing::Test {
 protected:
  AskForFoundingTest() {
    blocks_ = {chain::MakeGenesis({"test", {1}, kMaxSessions})};
    blocks_.push_back(chain::Seal(1, blocks_[0]->hash, 1000, {MakeFormRequest({{1, 11}})}));
    fake_.cluster.cluster_key = "cairn/" + std::string(64, 'a');
    report_.cluster_key = fake_.cluster.cluster_key;
    report_.formed = blocks_[1]->hash;
    report_.replica.decided = 40;
    report_.members.table.changed_slot = 30;
    for (const config::NodeAddress& node : fake_.cluster.nodes) {
      report_.members.table.entries.push_back(config::ToMember(node));
    }
    fake_.nodes[3].up = false;
    fake_.SetAnswers([this](const api::CallBody& call) -> api::ReplyBody {
      const auto* const wanted = std::get_if<api::ChainCall>(&call);
      if (wanted == nullptr) {
        return report_;
      }
      EXPECT_EQ(wanted->first, wanted->last) << "a node that has pruned sends no more at once";
      return api::ChainPart{{blocks_.at(wanted->first)}, 40, 40, 35};
    });
  }

  Result<ClusterInfo> Ask() {
    client::Client asker(fake_.cluster, {}, fake_.MakeEnvironment());
    return FetchClusterInfo(&asker, 3);
  }

  client::FakeCluster fake_{3};
  std::vector<BlockPtr> blocks_;
  api::StatusReport report_;
};

TEST_F(AskForFoundingTest, TheGenesisIsTheClustersAndNotTheFiles) {
  fake_.nodes[1].up = false;
  const Result<ClusterInfo> founding = Ask();
  ASSERT_TRUE(founding.ok()) << founding.status().message();
  EXPECT_EQ(founding->genesis->hash, blocks_[0]->hash);
  EXPECT_EQ(founding->formed, blocks_[1]->hash);
  EXPECT_EQ(founding->source_node, 2U);
}

TEST_F(AskForFoundingTest, AClusterWithAnotherKeyIsNotJoined) {
  report_.cluster_key = "cairn/" + std::string(64, 'b');
  const Status waits = Ask().status();
  EXPECT_TRUE(Contains(waits, "whose key is " + report_.cluster_key)) << waits.message();
  EXPECT_TRUE(Contains(waits, "remove `key` from")) << waits.message();
}

TEST_F(AskForFoundingTest, BlocksOfAnotherChainAreRefused) {
  blocks_[0] = chain::MakeGenesis({"test", {1, 2}, kMaxSessions});
  EXPECT_EQ(Ask().status().code(), Code::kIntegrity);
  blocks_[1] = chain::Seal(1, blocks_[0]->hash, 1000, {MakeFormRequest({{1, 11}, {2, 22}})});
  EXPECT_EQ(Ask().status().code(), Code::kIntegrity) << "the status names another block 1";
}

TEST_F(AskForFoundingTest, ANodeThatIsNoMemberIsToldTheNextStep) {
  report_.members.table.entries.pop_back();
  EXPECT_TRUE(Contains(Ask().status(), "run `cairn member add 3`"));
  report_.members.table = {};
  EXPECT_TRUE(Contains(Ask().status(), "run `cairn member add 3`"));
  for (auto& [id, node] : fake_.nodes) {
    node.refuses = {Code::kDenied, "the key is unknown", 0, "", 0};
  }
  EXPECT_TRUE(Contains(Ask().status(), "run `cairn member add 3`"));
  EXPECT_TRUE(Contains(Ask().status(), "added with another key, `cairn member update 3`"));
}

TEST(JoinTest, AFileWithAKeyAndOneNodeNeverForms) {
  const storage::TempDirectory dir;
  config::Cluster cluster = node::testing::MakeCluster(dir, 1);
  cluster.cluster_key = "cairn/" + std::string(64, 'a');
  node::testing::Said said;
  const Status failure = StartUp(dir.Sub("node1"), cluster, 1, said.Talk()).status();
  EXPECT_EQ(failure.code(), Code::kUsage);
  EXPECT_TRUE(Contains(failure, "names no other node")) << failure.message();
  EXPECT_FALSE(std::filesystem::exists(dir.Sub("node1")));
}

/// Node 3 of a running cluster with keys has lost its directory.
class WipedFounderTest : public ::testing::Test {
 protected:
  void SetUp() override {
    nodes_.Start();
    ASSERT_NE(nodes_.AwaitLeader(), 0U);
    file_ = config::WithNodeKey(nodes_.cluster(), 3, "").value();
    file_.cluster_key = nodes_[1].Report().cluster_key;
    file_.nodes.erase(file_.nodes.begin() + 1);  // so the file gives another genesis block
    nodes_.Crash(3);
    std::filesystem::remove_all(nodes_.DirectoryOf(3));
  }

  Result<node::DurableState> StartWith(const config::Cluster& file) {
    auto started = std::async(
        std::launch::async, [&] { return StartUp(nodes_.DirectoryOf(3), file, 3, said_.Talk()); });
    EXPECT_TRUE(nodes_.RunUntil(
        [&] { return started.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
    return started.get();
  }

  node::testing::Nodes nodes_{3, true, node::testing::Keys::kAll};
  config::Cluster file_;
  node::testing::Said said_;
};

TEST_F(WipedFounderTest, ItTakesTheGenesisAndBlock1OfItsCluster) {
  Result<node::DurableState> memory = StartWith(file_);
  ASSERT_TRUE(memory.ok()) << memory.status().message();
  EXPECT_EQ(memory->genesis, config::ParametersOf(nodes_.cluster()));
  EXPECT_EQ(memory->directory.identity().formed, nodes_[1].Report().formed);
  EXPECT_EQ(node::DescribeLostChain(memory.value()), "");
  EXPECT_TRUE(said_.Has("joins the cluster"));
  node::DurableState opened = std::move(memory).value();
  const std::string words = node::Node::Open(file_, 3, &opened).value()->Report().replica.words;
  EXPECT_TRUE(words.starts_with("node 3 joins the cluster")) << words;
}

TEST_F(WipedFounderTest, ItKeepsTheKeyUntilItsOwnChainShowsIt) {
  ASSERT_TRUE(StartWith(file_).ok());
  const std::string noted = nodes_.DirectoryOf(3) + "/joined-key";
  ASSERT_TRUE(std::filesystem::exists(noted));
  EXPECT_EQ(storage::ReadSmallFile(noted, 100).value(), file_.cluster_key + "\n");
  nodes_.Start();
  ASSERT_TRUE(nodes_.RunUntil([&] { return !nodes_[3].Report().cluster_key.empty(); }));
  EXPECT_FALSE(std::filesystem::exists(noted));
}

TEST_F(WipedFounderTest, ADirectoryThatWasMadeWithoutTheKeyIsNamed) {
  config::Cluster keyless = file_;
  keyless.cluster_key.clear();
  ASSERT_TRUE(StartWith(keyless).ok());
  const Status failure = StartWith(file_).status();
  EXPECT_EQ(failure.code(), Code::kUsage);
  EXPECT_TRUE(Contains(failure, "mv -T " + nodes_.DirectoryOf(3))) << failure.message();
}

}  // namespace
}  // namespace cairn::start
