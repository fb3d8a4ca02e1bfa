// A running node follows its cluster file and the chain's members.

#include <gtest/gtest.h>

#include "api/readiness.h"
#include "tests/unit/node/fixture.h"

namespace cairn::node {
namespace {

using testing::Nodes;

std::vector<std::uint16_t> PortsIn(const config::Cluster& cluster) {
  std::vector<std::uint16_t> ports;
  for (const config::NodeAddress& node : cluster.nodes) {
    ports.insert(ports.end(), {node.client_port, node.peer_port});
  }
  return ports;
}

TEST(FollowingTest, ANodeThatHasMovedIsNamedAndThenFoundByAReload) {
  Nodes nodes(2);
  nodes.Start();
  nodes.AwaitLeader();
  nodes.Crash(2);
  std::vector<std::uint16_t> ports = PortsIn(nodes.cluster());
  const std::string old_port = std::to_string(std::exchange(ports[3], net::testing::FreePort()));
  storage::WriteFile(nodes.cluster().path, testing::ClusterText(ports));
  const config::Cluster file = config::LoadCluster(nodes.cluster().path).value();
  auto memory = testing::Recall(nodes.DirectoryOf(2), file, 2);
  const auto moved = Node::Open(file, 2, &*memory).value();
  const auto turn = [&] {
    nodes.RunOnce();
    moved->RunOnce({});
  };
  const auto is_noted = [&] {
    return std::ranges::any_of(nodes[1].Report().notes, [&](const std::string& note) {
      return note.starts_with("hears node 2, but can't reach it at 127.0.0.1:" + old_port) &&
             note.ends_with("`cairn keys reload`");  // Without a majority no update is possible.
    });
  };
  ASSERT_TRUE(testing::Until(is_noted, turn));
  EXPECT_EQ(moved->Report().listens.peer_port, ports[3]);

  ASSERT_TRUE(nodes[1].Reload().ok());
  EXPECT_TRUE(testing::Until([&] { return moved->Report().replica.quorum && !is_noted(); }, turn));
  EXPECT_TRUE(nodes[1].Report().differences.empty()) << "only a node's own entry must be current";
  const std::vector<std::string> own = moved->Report().differences;
  ASSERT_EQ(own.size(), 1U);
  EXPECT_NE(own[0].find("`cairn member update 2`"), std::string::npos) << own[0];
}

TEST(FollowingTest, ANodeComparesItsBlocksWithTheClusterKeyOfItsFile) {
  Nodes nodes;
  nodes.Start();
  ASSERT_TRUE(nodes.RunUntil(
      [&] { return nodes[1].Report().formed && !nodes[1].Report().cluster_key.empty(); }));
  nodes.Crash(1);
  config::Cluster file = nodes.cluster();
  file.cluster_key = "cairn/other";
  auto memory = testing::Recall(nodes.DirectoryOf(1), file, 1);
  const auto again = Node::Open(file, 1, &*memory).value();
  ASSERT_TRUE(testing::Until([&] { return !again->Report().differences.empty(); },
                             [&] { again->RunOnce({}); }));
  EXPECT_NE(again->Report().differences[0].find("cluster key cairn/other"), std::string::npos);
}

TEST(FollowingTest, AReloadRefusesToMoveTheNodeItself) {
  Nodes nodes;
  nodes.Start();
  storage::WriteFile(nodes.cluster().path, testing::ClusterText(testing::FreePorts(2)));
  EXPECT_EQ(nodes[1].Reload().status().code(), Code::kUsage);
  EXPECT_EQ(PortsIn(nodes[1].cluster()), PortsIn(nodes.cluster()));
}

TEST(FollowingTest, ANodeThatWasDownAtItsRemovalSaysSoAndSendsClientsOn) {
  Nodes nodes(3, true, testing::Keys::kAll);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const NodeId away = leader == 3 ? 2 : 3;
  const config::Cluster admin = config::WithClientKey(nodes.cluster(), "").value();
  const auto ask = [&](NodeId id, const api::CallBody& call) {
    return std::get<api::Answer>(
        nodes.Call(id, call, net::DialKeys{admin.own->link, *admin.Find(id)->key}));
  };
  nodes.Crash(away);
  api::Answer removal;
  ASSERT_TRUE(nodes.RunUntil([&] {
    removal = ask(leader, api::ManageCall{.kind = api::ManageCall::Kind::kRemove, .node = away});
    return removal.code == Code::kOk;
  })) << removal.message;
  ASSERT_TRUE(nodes.RunUntil([&] { return nodes[leader].Report().links.size() == 1; }));

  nodes.Start();
  ASSERT_TRUE(
      nodes.RunUntil([&] { return nodes[away].Report().replica.role == api::NodeRole::kRemoved; }));
  const api::StatusReport report = nodes[away].Report();
  EXPECT_EQ(report.replica.removed, removal.slot);
  EXPECT_NE(api::WhyNotReady(report), "");
  EXPECT_EQ(ask(away, api::StaleRead{"key"}).code, Code::kUnavailable);
  EXPECT_EQ(ask(away, api::Hello{}).code, Code::kUnavailable);
}

}  // namespace
}  // namespace cairn::node
