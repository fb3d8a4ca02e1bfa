// Who has a key of the cluster, but not the one for what he does.

#include "net/peers/peer_network.h"
#include "node/node_options.h"
#include "tests/attacks/stage.h"

namespace cairn::attacks {
namespace {

/// A node of the cluster as it would present itself, with the key of somebody.
std::unique_ptr<net::PeerNetwork> Pretend(Stage& stage, NodeId node, const std::string& key) {
  config::Cluster cluster = stage.nodes().cluster();
  cluster.own = std::make_shared<const keys::KeyFile>(keys::LoadKeyFile(stage.PathOf(key)).value());
  storage::Identity identity = stage.nodes().memory(1).directory.identity();
  identity.node = node;
  net::PeerNetworkOptions options = node::MakePeerOptions(cluster, identity);
  options.peer_port = net::testing::FreePort();
  return net::PeerNetwork::Open(std::move(options)).value();
}

/// Sends as that node until node 1 has refused something, and takes the real node for dead.
bool IsRefused(Stage& stage, net::PeerNetwork& pretender, NodeId as) {
  const std::uint64_t before = stage.nodes()[1].Report().dropped;
  return stage.nodes().RunUntil([&] {
    pretender.Send({.to = 1, .message = paxos::Fetch{1, 1}}, {1, 1}, {});
    pretender.Poll();
    pretender.Tick();
    (void)pretender.Next();
    const api::StatusReport report = stage.nodes()[1].Report();
    const auto link = std::ranges::find(report.links, as, &api::LinkStatus::peer);
    return report.dropped > before && link->state == api::LinkState::kSilent;
  });
}

// Attack 3.
TEST(MemberAttackTest, AClientsKeyOpensNoPeerPort) {
  Stage stage(2);
  stage.nodes().Crash(2);
  const auto pretender = Pretend(stage, 2, "client");
  EXPECT_TRUE(IsRefused(stage, *pretender, 2));
}

// Attack 6.
TEST(MemberAttackTest, ANodesKeyIsOfNoUseToAnotherNode) {
  Stage stage(3);
  stage.nodes().Crash(2);
  stage.nodes().Crash(3);
  const auto pretender = Pretend(stage, 3, "node2");
  EXPECT_TRUE(IsRefused(stage, *pretender, 3));
}

// Attack 10: two clusters of one name, made from one file, have different keys.
TEST(MemberAttackTest, AnotherClusterOfTheSameNameIsAStranger) {
  Stage here;
  Stage there;
  const config::NodeAddress& address = *here.nodes().cluster().Find(1);
  net::DialKeys keys = there.KeysOf("client");
  keys.server = *address.key;
  const auto reply = std::get<api::Answer>(here.nodes().Call(1, api::Read{"k"}, keys));
  EXPECT_EQ(reply.code, Code::kDenied);
  // A client whose file names the wrong node does not give itself away either.
  const auto wrong =
      std::get<api::Answer>(here.nodes().Call(1, api::Read{"k"}, there.KeysOf("client")));
  EXPECT_EQ(wrong.code, Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::attacks
